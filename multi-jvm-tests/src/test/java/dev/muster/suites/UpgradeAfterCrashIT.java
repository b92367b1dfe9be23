package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import java.io.IOException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * All nodes of a former release are killed, and the current version opens their store without an operator.
 * The cluster record still lists the dead nodes, and no file lock proves their exits.
 */
@Tag("slow")
@ClusterTest(
        nodes = 3,
        entities = Counter.class,
        setup = UpgradeAfterCrashIT.Setup.class,
        release = FormerMuster.WITH_POSTGRESQL)
class UpgradeAfterCrashIT {
    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new PrivateTempDirectory().prepare(name, node);
            node.coordination();
        }
    }

    @BeforeAll
    static void unpack() throws IOException, InterruptedException {
        FormerMuster.unpack(FormerMuster.OLDEST);
        FormerMuster.unpack(FormerMuster.WITH_WORKFLOWS);
        FormerMuster.unpack(FormerMuster.WITH_POSTGRESQL);
        FormerMuster.unpack(FormerMuster.WITH_VIEWS);
        FormerMuster.unpack(FormerMuster.WITH_SCHEDULES);
        FormerMuster.unpack(FormerMuster.WITH_CONTEXTS);
        FormerMuster.unpack(FormerMuster.WITH_HELD_SHARES);
        FormerMuster.unpack(FormerMuster.PREVIOUS);
    }

    @Test
    @ClusterTest(nodes = 3, entities = Counter.class, release = FormerMuster.OLDEST)
    void the_store_of_the_oldest_release_opens(Cluster cluster) throws IOException {
        FormerMuster.makeJournalPrivate(cluster);

        requireCounted(cluster);
    }

    @Test
    @ClusterTest(nodes = 3, entities = Counter.class, release = FormerMuster.WITH_WORKFLOWS)
    void the_store_of_the_release_with_workflows_opens(Cluster cluster) {
        requireCounted(cluster);
    }

    @Nested
    class OnSqlite implements OnEachStore {}

    @Nested
    class OnPostgresql extends PostgresqlFixture implements OnEachStore {}

    interface OnEachStore {
        @Test
        default void the_store_opens_at_the_same_addresses(Cluster cluster) {
            requireRecovered(cluster, () -> cluster.nodes().forEach(node -> node.restart(Release.present())));
        }

        @Test
        default void the_store_opens_at_a_new_address(Cluster cluster) {
            requireRecovered(cluster, () -> cluster.start(Release.present()));
        }

        @Test
        @ClusterTest(nodes = 3, entities = Counter.class, setup = Setup.class, release = FormerMuster.WITH_VIEWS)
        default void the_store_of_the_release_with_views_opens_at_a_new_address(Cluster cluster) {
            requireRecovered(cluster, () -> cluster.start(Release.present()));
        }

        @Test
        @ClusterTest(nodes = 3, entities = Counter.class, setup = Setup.class, release = FormerMuster.WITH_SCHEDULES)
        default void the_store_of_the_release_with_schedules_opens_at_a_new_address(Cluster cluster) {
            requireRecovered(cluster, () -> cluster.start(Release.present()));
        }

        @Test
        @ClusterTest(nodes = 3, entities = Counter.class, setup = Setup.class, release = FormerMuster.WITH_CONTEXTS)
        default void the_store_of_the_release_with_contexts_opens_at_a_new_address(Cluster cluster) {
            requireRecovered(cluster, () -> cluster.start(Release.present()));
        }

        @Test
        @ClusterTest(nodes = 3, entities = Counter.class, setup = Setup.class, release = FormerMuster.WITH_HELD_SHARES)
        default void the_store_of_the_release_with_held_shares_opens_at_a_new_address(Cluster cluster) {
            requireRecovered(cluster, () -> cluster.start(Release.present()));
        }

        @Test
        @ClusterTest(nodes = 3, entities = Counter.class, setup = Setup.class, release = FormerMuster.PREVIOUS)
        default void the_store_of_the_previous_release_opens_at_the_same_addresses(Cluster cluster) {
            requireRecovered(cluster, () -> cluster.nodes().forEach(node -> node.restart(Release.present())));
        }

        @Test
        @ClusterTest(nodes = 3, entities = Counter.class, setup = Setup.class, release = FormerMuster.PREVIOUS)
        default void the_store_of_the_previous_release_opens_at_a_new_address(Cluster cluster) {
            requireRecovered(cluster, () -> cluster.start(Release.present()));
        }
    }

    /** For the releases that have no lock files. */
    private static void requireCounted(Cluster cluster) {
        cluster.awaitAllUp();
        cluster.nodes().forEach(UpgradeAfterCrashIT::increment);
        cluster.nodes().forEach(ClusterNode::pause);
        cluster.nodes().forEach(ClusterNode::kill);

        cluster.nodes().forEach(node -> node.restart(Release.present()));
        cluster.awaitAllUp();

        assertThat(increment(cluster.node("n1"))).isEqualTo(4);
    }

    private static void requireRecovered(Cluster cluster, Runnable startPresentRelease) {
        cluster.awaitAllUp();
        PrivateTempDirectory.awaitLockFiles(cluster);
        cluster.nodes().forEach(UpgradeAfterCrashIT::increment);
        long formerToken = UpgradeInFlightIT.acquireLock(cluster.node("n3"));

        // Pausing first keeps the last node from reacting to the deaths of the others.
        cluster.nodes().forEach(ClusterNode::pause);
        cluster.nodes().forEach(ClusterNode::kill);
        startPresentRelease.run();
        cluster.awaitAllUp();

        ClusterNode node = cluster.living().get(0);
        assertThat(increment(node)).isEqualTo(4);
        assertThat(UpgradeInFlightIT.acquireLock(node)).isGreaterThan(formerToken);
    }

    private static long increment(ClusterNode client) {
        return client.call(
                node -> node.entity(Counter.class, "visits")
                        .ask(new Counter.Add(1), LedgerRequests.PATIENTLY)
                        .toCompletableFuture()
                        .join(),
                Cluster.PATIENCE);
    }
}
