package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.Level;
import dev.muster.persistence.copy.CopyCommand;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Copies the SQLite store of a killed node of {@link FormerMuster#WITH_WORKFLOWS} to PostgreSQL, with work in flight.
 */
@Tag("slow")
class MoveToPostgresqlIT {
    /** Once this file exists, starting nodes use the database whose URL it contains. */
    private static final Path URL_FILE = Path.of("target", "moved-store.url");

    private static final String DURABLE_KEY = "kept/visits";

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new WorkInFlight.Setup().prepare(name, node);
            node.entity(Diary.class, Diary::new).durableKeys(DURABLE_KEY);
            try {
                if (Files.exists(URL_FILE)) {
                    node.postgresql(Files.readString(URL_FILE));
                }
            } catch (IOException unreadable) {
                throw new UncheckedIOException(unreadable);
            }
        }
    }

    @BeforeAll
    static void prepare() throws IOException, InterruptedException, SQLException {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        Views.clear("moved");
        Files.deleteIfExists(URL_FILE);
        FormerMuster.unpack(FormerMuster.WITH_WORKFLOWS);
    }

    @Test
    @ClusterTest(
            nodes = 1,
            setup = Setup.class,
            release = FormerMuster.WITH_WORKFLOWS,
            jvmFlags = "-D" + Views.NAME + "=moved")
    void work_in_flight_finishes_once_after_the_store_is_copied(Cluster cluster) throws IOException {
        cluster.awaitAllUp();
        ClusterNode first = cluster.node("n1");
        WorkInFlight work = new WorkInFlight(cluster, WorkInFlight.Repeats.NONE);
        long formerToken = acquireLock(first);
        first.run(MoveToPostgresqlIT::eraseAnEntityAndStoreAKey);
        work.add(first);
        String url = PostgresqlServer.shared().createDatabase();
        List<String> arguments = List.of("--data", dataDirectory(cluster).toString(), "--to", url);
        assertThatThrownBy(() -> CopyCommand.run(arguments, Map.of())).hasMessageContaining("is in use");
        first.kill();

        assertThat(CopyCommand.run(arguments, Map.of()).text()).startsWith("Copied");
        assertThatThrownBy(first::restart)
                .as("a forgotten node of the former release")
                .hasMessageContaining("Its data was copied to");
        cluster.await("the refused node has exited", Cluster.PATIENCE, () -> !first.isAlive());
        Files.writeString(URL_FILE, url);
        first.restart(Release.present());
        cluster.awaitAllUp();

        work.finish(first);
        assertThat(acquireLock(first)).isGreaterThan(formerToken);
        assertThat(first.<Long>call(node -> node.counters().get(DURABLE_KEY).value()))
                .isEqualTo(1);
        assertThat(first.<Long>call(node -> writePage(node, "burned")))
                .as("pages of the erased diary")
                .isEqualTo(1);
        assertThat(first.<Long>call(node -> writePage(node, "kept")))
                .as("pages of the other diary")
                .isEqualTo(2);
    }

    private static void eraseAnEntityAndStoreAKey(Node node) {
        writePage(node, "kept");
        writePage(node, "burned");
        LedgerRequests.untilDone(node.entity(Diary.class, "burned"), new Diary.Burn())
                .join();
        node.counters().get(DURABLE_KEY).increment();
        node.flush(Level.STORED, Cluster.PATIENCE).toCompletableFuture().join();
    }

    private static long writePage(Node node, String diary) {
        return node.entity(Diary.class, diary)
                .ask(new Diary.Write("page"), LedgerRequests.PATIENTLY)
                .toCompletableFuture()
                .join();
    }

    /** Takes the lock and never releases it, so it becomes free only when the node is gone. */
    private static long acquireLock(ClusterNode holder) {
        return holder.call(
                node -> node.locks().acquire("bills", LedgerRequests.PATIENTLY).token(), Cluster.PATIENCE);
    }

    private static Path dataDirectory(Cluster cluster) throws IOException {
        try (Stream<Path> files = Files.walk(cluster.folder())) {
            return files.filter(file -> file.endsWith("journal.db"))
                    .findFirst()
                    .orElseThrow()
                    .getParent();
        }
    }
}
