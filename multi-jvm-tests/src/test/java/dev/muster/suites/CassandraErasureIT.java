package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Remember;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.stream.javadsl.Sink;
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
        ClusterNode node = cluster.node("n1");
        try (CqlSession session = OnCassandra.connect()) {
            assertThat(write(node, 7, "secret")).isEqualTo(7);
            cluster.await(
                    "there is a snapshot",
                    Cluster.PATIENCE,
                    () -> stored(session, "snapshot").stream().anyMatch(row -> row.startsWith("Diary|ann")));

            node.run(member -> member.entity(Diary.class, "ann").await(new Diary.Burn()));

            assertThat(stored(session, "snapshot")).noneMatch(row -> row.startsWith("Diary"));
            assertThat(stored(session, "event")).noneMatch(row -> row.contains("secret"));
            assertThat(write(node, 2, "new")).isEqualTo(2);
        }
        node.stop();
        node.restart();
        assertThat(write(node, 1, "newer")).isEqualTo(3);
        assertThat(node.<List<String>>call(CassandraErasureIT::pages)).containsExactly("new", "new", "newer");
    }

    private static long write(ClusterNode node, int pages, String text) {
        return node.call(member -> {
            EntityRef<Diary> ann = member.entity(Diary.class, "ann");
            long count = 0;
            for (int page = 0; page < pages; page++) {
                count = ann.await(new Diary.Write(text));
            }
            return count;
        });
    }

    /** Returns the first three pages that a new reader of the event log sees. */
    private static List<String> pages(Node node) throws Exception {
        return new ArrayList<>(node.eventsOf(Diary.class)
                .after(EventOffset.START)
                .filter(event -> !event.isGap())
                .map(event -> event.event().page())
                .take(3)
                .runWith(Sink.seq(), node.system())
                .toCompletableFuture()
                .get(LedgerRequests.PATIENTLY.toSeconds(), TimeUnit.SECONDS));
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

    static final class Diaries implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new OnCassandra().prepare(name, node);
            node.entity(
                    Diary.class,
                    Diary::new,
                    EntitySettings.defaults()
                            .withAskTimeout(LedgerRequests.PATIENTLY)
                            .withSnapshotEvery(3)
                            .withRemember(Remember.ENTITIES));
        }
    }
}
