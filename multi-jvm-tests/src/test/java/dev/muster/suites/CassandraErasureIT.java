package dev.muster.suites;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what remains in Cassandra after an entity is erased. */
class CassandraErasureIT {
    @BeforeAll
    static void start() throws IOException, InterruptedException {
        OnCassandra.requireServer();
        OnCassandra.reachedAt(SharedCassandraServer.findOrStart().address());
    }

    @Test
    @Tag("chaos")
    @ClusterTest(
            nodes = 1,
            setup = Diaries.class,
            jvmFlags = {OnCassandra.MAKE_TABLES, "-Dmuster.persistence.cassandra.keyspace=erased"})
    void an_erased_id_starts_a_new_generation_and_no_old_data_remains(Cluster cluster) {
        try (CqlSession session = OnCassandra.connect()) {
            ErasureScenario.run(cluster, table -> stored(session, table));
        }
    }

    @Test
    @Tag("slow")
    @ClusterTest(
            nodes = 1,
            setup = ProjectedDiaries.class,
            jvmFlags = {OnCassandra.MAKE_TABLES, "-Dmuster.persistence.cassandra.keyspace=erased_projection"})
    void a_consumer_gets_each_erasure_in_order_with_the_events(Cluster cluster) {
        ProjectionErasureScenario.run(cluster);
    }

    /** Returns each row as its persistence id followed by its payload. */
    private static List<String> stored(CqlSession session, String table) {
        List<String> rows = new ArrayList<>();
        for (Row row : session.execute("SELECT persistence_id, payload FROM erased." + table)) {
            ByteBuffer payload = row.getByteBuffer("payload");
            rows.add(row.getString("persistence_id")
                    + (payload == null ? "" : StandardCharsets.ISO_8859_1.decode(payload)));
        }
        return rows;
    }

    static final class ProjectedDiaries implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new OnCassandra().prepare(name, node);
            new ProjectionErasureScenario().prepare(name, node);
        }
    }

    static final class Diaries implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new OnCassandra().prepare(name, node);
            new ErasureScenario().prepare(name, node);
        }
    }
}
