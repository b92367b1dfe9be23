package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.cassandra.CassandraServer;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.runtime.Node;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("chaos")
class OnCassandraIT extends StoredEntitiesContract {
    private final String keyspace = "ctl_" + System.currentTimeMillis();

    @Override
    Node.Builder stored(Node.Builder node) throws Exception {
        CassandraServer.findJavaIncompatibility().ifPresent(Assumptions::abort);
        return node.cassandra(
                        CassandraServer.DATACENTER,
                        SharedCassandraServer.findOrStart().address())
                .settings(Map.of(
                        "muster.persistence.cassandra.schema",
                        "created",
                        "muster.persistence.cassandra.keyspace",
                        keyspace));
    }

    @Test
    void journal_size_and_backup_refer_to_nodetool() {
        assertThat(run("journal", "size").out()).contains("nodetool tablestats " + keyspace);
        assertThat(run("journal", "backup").err()).contains("nodetool snapshot");
    }
}
