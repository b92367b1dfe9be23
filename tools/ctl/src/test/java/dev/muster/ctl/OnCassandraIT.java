package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.cassandra.BuildServer;
import dev.muster.cassandra.CassandraServer;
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
        CassandraServer.obstacle().ifPresent(Assumptions::abort);
        return node.cassandra(CassandraServer.DATACENTER, BuildServer.find().address())
                .settings(Map.of(
                        "muster.persistence.cassandra.schema",
                        "created",
                        "muster.persistence.cassandra.keyspace",
                        keyspace));
    }

    @Test
    void size_and_backup_are_left_to_the_tools_of_cassandra() {
        assertThat(run("journal", "size").out()).contains("nodetool tablestats " + keyspace);
        assertThat(run("journal", "backup").err()).contains("nodetool snapshot");
    }
}
