package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.record.RecordChallenge;
import dev.muster.postgresql.PgBouncer;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The current version starts beside a living node of {@link FormerMuster#WITH_POSTGRESQL}, which answers no challenge. As in two
 * containers, they share no file lock, and the port that the first advertises is closed for the second.
 */
@Tag("slow")
@ClusterTest(
        nodes = 1,
        entities = Counter.class,
        setup = SecondInstanceUpgradeIT.Setup.class,
        release = FormerMuster.WITH_POSTGRESQL)
class SecondInstanceUpgradeIT {
    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new PrivateTempDirectory().prepare(name, node);
            node.seeds();
            if (name.equals("n1")) {
                node.bind("127.0.0.1", freePort());
            }
        }
    }

    @BeforeAll
    static void unpack() throws IOException, InterruptedException {
        FormerMuster.unpack(FormerMuster.WITH_POSTGRESQL);
    }

    @Nested
    class OnSqlite implements BesideOldNode {}

    @Nested
    class OnPostgresql extends PostgresqlFixture implements BesideOldNode {}

    /** A pooler hides the first node's statements behind those of its other clients. */
    @Nested
    class OnPgBouncer extends PostgresqlFixture implements BesideOldNode {
        @Override
        String startOthers() {
            PgBouncer.unavailableReason().ifPresent(Assumptions::abort);
            return closeLater(PgBouncer.start(primary)).url(PostgresqlServer.databaseOf(primary.url()));
        }
    }

    interface BesideOldNode {
        @Test
        default void the_second_instance_starts_only_when_the_first_has_stopped(Cluster cluster) {
            ClusterNode first = cluster.node("n1");
            CompletableFuture<ClusterNode> second =
                    CompletableFuture.supplyAsync(() -> cluster.start(Release.present()));
            cluster.during(
                    "the second instance waits", RecordChallenge.MIN_WAIT.multipliedBy(2), () -> !second.isDone());

            first.stop();

            assertThat(second).succeedsWithin(Cluster.PATIENCE);
        }
    }

    private static int freePort() {
        try (ServerSocket socket = new ServerSocket(0)) {
            return socket.getLocalPort();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
