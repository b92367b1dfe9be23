package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.suites.WorkInFlight.Repeats;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Messages, reminders, workflows, consumer offsets and locks survive an upgrade of Muster while they are in flight. Only
 * {@link FormerMuster#PREVIOUS} is upgraded node by node.
 */
@Tag("extended")
class UpgradeInFlightIT {
    private static final String VIEWS = "-D" + Views.NAME + "=";

    private static final String LOCK = "bills";

    static void requireFinishedAfterRollingUpgrade(Cluster cluster, Repeats repeats) {
        cluster.awaitAllUp();
        ClusterNode n1 = cluster.node("n1");
        ClusterNode n2 = cluster.node("n2");
        WorkInFlight work = new WorkInFlight(cluster, repeats);
        long formerToken = acquireLock(n1);
        work.add(n1);

        replace(cluster, n2, Release.present());
        work.add(n2);
        assertThat(n2.<Boolean>call(node -> node.locks().tryAcquire(LOCK).isPresent()))
                .as("the lock is free although a node of the former release holds it")
                .isFalse();
        // From here on, the present release finishes the work that it hosts or takes over.
        n2.run(node -> Gate.open());
        replace(cluster, n1, Release.present());

        work.finish(n2);
        assertThat(acquireLock(n2)).isGreaterThan(formerToken);
    }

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
        cluster.awaitAllUp();
        ClusterNode node = cluster.node("n1");
        WorkInFlight work = new WorkInFlight(cluster, repeats);
        long formerToken = acquireLock(node);
        work.add(node);

        node.kill();
        node.restart(Release.present());
        cluster.awaitAllUp();

        work.finish(node);
        assertThat(acquireLock(node)).isGreaterThan(formerToken);
    }

    private static void requireFinishedAfterRollback(Cluster cluster) {
        cluster.awaitAllUp();
        ClusterNode n1 = cluster.node("n1");
        ClusterNode n2 = cluster.node("n2");
        WorkInFlight work = new WorkInFlight(cluster, Repeats.NONE);
        work.add(n1);
        replace(cluster, n2, Release.present());
        long presentToken = acquireLock(n2);
        work.add(n2);

        replace(cluster, n2, Release.of(Path.of(FormerMuster.PREVIOUS)));

        work.finish(n1);
        assertThat(acquireLock(n1)).isGreaterThan(presentToken);
    }

    @Nested
    class OnSqlite implements OnEachStore {}

    @Nested
    @Tag("slow")
    class OnPostgresql extends PostgresqlFixture implements OnEachStore, FromAnOlderStore {}

    interface OnEachStore {
        @BeforeAll
        static void prepareStore() throws IOException, InterruptedException, SQLException {
            Views.clear("rolled", "killed", "rolled_back");

            FormerMuster.unpack(FormerMuster.PREVIOUS);
        }

        @Test
        @ClusterTest(
                nodes = 2,
                setup = WorkInFlight.Setup.class,
                release = FormerMuster.PREVIOUS,
                jvmFlags = {VIEWS + "rolled", DowningFlags.LATE, DowningFlags.PATIENT})
        default void work_in_flight_finishes_once_after_a_rolling_upgrade(Cluster cluster) {
            requireFinishedAfterRollingUpgrade(cluster, Repeats.NONE);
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

        @Test
        @Tag("slow")
        @ClusterTest(
                nodes = 2,
                setup = WorkInFlight.Setup.class,
                release = FormerMuster.PREVIOUS,
                jvmFlags = {VIEWS + "rolled_back", DowningFlags.LATE, DowningFlags.PATIENT})
        default void work_in_flight_finishes_once_after_a_half_done_upgrade_is_rolled_back(Cluster cluster) {
            requireFinishedAfterRollback(cluster);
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
