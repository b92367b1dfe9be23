package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.suites.WorkInFlight.Repeats;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.sql.SQLException;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Messages, reminders, workflows, consumer offsets and locks survive an upgrade of Muster while they are in flight. The
 * upgrade is a full stop, after a graceful stop or a crash.
 */
@Tag("extended")
class UpgradeInFlightIT {
    private static final String VIEWS = "-D" + Views.NAME + "=";

    private static final String LOCK = "bills";

    @Nested
    @Tag("slow")
    class FromOlderSqliteStores implements FromAnOlderStore {
        @BeforeAll
        static void prepare() throws IOException, InterruptedException, SQLException {
            Views.clear("killed");
            FormerMuster.unpack(FormerMuster.WITH_WORKFLOWS);
        }

        @Test
        @ClusterTest(
                nodes = 1,
                setup = WorkInFlight.Setup.class,
                release = FormerMuster.WITH_WORKFLOWS,
                jvmFlags = VIEWS + "killed")
        void work_in_flight_finishes_once_from_the_store_of_a_killed_cluster(Cluster cluster) {
            requireFinishedAfterKill(cluster, Repeats.NONE);
        }
    }

    static void requireFinishedAfterKill(Cluster cluster, Repeats repeats) {
        requireFinished(cluster, repeats, ClusterNode::kill);
    }

    static void requireFinishedAfterStop(Cluster cluster, Repeats repeats) {
        requireFinished(cluster, repeats, ClusterNode::stop);
    }

    private static void requireFinished(Cluster cluster, Repeats repeats, Consumer<ClusterNode> end) {
        cluster.awaitAllUp();
        ClusterNode node = cluster.node("n1");
        WorkInFlight work = new WorkInFlight(cluster, repeats);
        long formerToken = acquireLock(node);
        work.add(node);

        upgrade(cluster, end);

        work.finish(node);
        assertThat(acquireLock(node)).isGreaterThan(formerToken);
    }

    @Nested
    class OnSqlite implements OnEachStore {}

    @Nested
    @Tag("slow")
    class OnPostgresql extends PostgresqlFixture implements OnEachStore, FromAnOlderStore {}

    interface OnEachStore {
        @BeforeAll
        static void prepareStore() throws IOException, InterruptedException, SQLException {
            Views.clear("stopped", "killed");
            FormerMuster.unpack(FormerMuster.PREVIOUS);
        }

        @Test
        @ClusterTest(
                nodes = 1,
                setup = WorkInFlight.Setup.class,
                release = FormerMuster.PREVIOUS,
                jvmFlags = VIEWS + "stopped")
        default void work_in_flight_finishes_once_after_a_full_stop(Cluster cluster) {
            requireFinishedAfterStop(cluster, Repeats.NONE);
        }

        @Test
        @Tag("slow")
        @ClusterTest(
                nodes = 1,
                setup = WorkInFlight.Setup.class,
                release = FormerMuster.PREVIOUS,
                jvmFlags = VIEWS + "killed")
        default void work_in_flight_finishes_once_from_the_store_of_a_killed_cluster(Cluster cluster) {
            requireFinishedAfterKill(cluster, Repeats.NONE);
        }
    }

    interface FromAnOlderStore {
        @BeforeAll
        static void prepareOlderRelease() throws IOException, InterruptedException, SQLException {
            Views.clear("killed_older", "killed_schedules", "killed_contexts");
            FormerMuster.unpack(FormerMuster.WITH_POSTGRESQL);
            FormerMuster.unpack(FormerMuster.WITH_SCHEDULES);
            FormerMuster.unpack(FormerMuster.WITH_CONTEXTS);
        }

        @Test
        @ClusterTest(
                nodes = 1,
                setup = WorkInFlight.Setup.class,
                release = FormerMuster.WITH_POSTGRESQL,
                jvmFlags = VIEWS + "killed_older")
        default void work_in_flight_finishes_once_from_the_store_of_an_older_killed_cluster(Cluster cluster) {
            requireFinishedAfterKill(cluster, Repeats.NONE);
        }

        @Test
        @ClusterTest(
                nodes = 1,
                setup = WorkInFlight.Setup.class,
                release = FormerMuster.WITH_SCHEDULES,
                jvmFlags = VIEWS + "killed_schedules")
        default void work_in_flight_finishes_once_from_the_store_of_the_killed_release_with_schedules(Cluster cluster) {
            requireFinishedAfterKill(cluster, Repeats.NONE);
        }

        @Test
        @ClusterTest(
                nodes = 1,
                setup = WorkInFlight.Setup.class,
                release = FormerMuster.WITH_CONTEXTS,
                jvmFlags = VIEWS + "killed_contexts")
        default void work_in_flight_finishes_once_from_the_store_of_the_killed_release_with_contexts(Cluster cluster) {
            requireFinishedAfterKill(cluster, Repeats.NONE);
        }
    }

    /** Ends all nodes, and starts them with the current release. */
    static void upgrade(Cluster cluster, Consumer<ClusterNode> end) {
        cluster.nodes().forEach(end);
        cluster.nodes().forEach(node -> node.restart(Release.present()));
        cluster.awaitAllUp();
    }

    static void replace(Cluster cluster, ClusterNode node, Release release) {
        node.stop();
        node.restart(release);
        cluster.awaitAllUp();
    }

    /** Takes the lock and never releases it, so it becomes free only when the node is gone. */
    static long acquireLock(ClusterNode holder) {
        return holder.call(
                node -> node.locks().acquire(LOCK, LedgerRequests.PATIENTLY).token(), Cluster.PATIENCE);
    }
}
