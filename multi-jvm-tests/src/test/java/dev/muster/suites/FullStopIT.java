package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.datastax.oss.driver.api.core.CqlSession;
import dev.muster.cassandra.PreviousSchema;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import dev.muster.testkit.history.History;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Current nodes and those of every release refuse each other, and neither harms the other's members or store. */
@Tag("extended")
class FullStopIT {
    private static final String FULL_STOP = "the upgrade to this release is a full stop; stop all old nodes";

    /** What an old node reports after a handshake with a current member. */
    private static final String REFUSED = "runs a newer Muster and refuses this version";

    /** What an old node reports on a locked store. */
    private static final String LOCKED_OUT = "Cannot cast java.lang.String to ";

    /** What it reports instead once a current node has written the release contract, which old nodes read first. */
    private static final String CONTRACT_REPLACED = "reading the release contract from the store";

    /** No node knows the address of another. */
    static final class WithoutSeeds implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.seeds();
        }
    }

    static final class StoreDiscovery implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.seeds().discoverByStore().initialNodes(1);
        }
    }

    /** Each node is a cluster, and hosts a type of its own. */
    static final class TwoClusters implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.seeds().settings(Map.of("muster.cluster-name", name));
            if (name.equals("n1")) {
                node.entity(Ledger.class, Ledger::new);
            } else {
                node.entity(Counter.class, Counter::new);
            }
        }
    }

    @BeforeAll
    static void unpack() throws IOException, InterruptedException {
        FormerMuster.unpack(FormerMuster.PREVIOUS);
    }

    @Test
    @ClusterTest(nodes = 1, entities = Ledger.class, setup = WithoutSeeds.class, release = FormerMuster.PREVIOUS)
    void nodes_that_cannot_reach_each_other_are_refused_by_the_store(Cluster cluster, History history) {
        ClusterNode first = cluster.node("n1");
        Release old = Release.of(Path.of(FormerMuster.PREVIOUS));
        cluster.awaitAllUp();

        requireServing(
                cluster, history, first, () -> requireRefused(() -> cluster.start(Release.present()), FULL_STOP));
        first.stop();
        first.restart(Release.present());
        requireServing(cluster, history, first, () -> requireRefused(() -> cluster.start(old), LOCKED_OUT));

        Audit.requireValid(cluster, first, history);
    }

    @Test
    @Tag("slow")
    @ClusterTest(nodes = 2, entities = Ledger.class, release = FormerMuster.PREVIOUS)
    void the_previous_release_needs_a_full_stop(Cluster cluster, History history) {
        requireFullStop(cluster, history);
    }

    @Test
    @Tag("slow")
    @ClusterTest(nodes = 2, release = FormerMuster.PREVIOUS)
    void nodes_without_a_store_refuse_each_other(Cluster cluster) {
        requireRefusals(cluster, REFUSED);
    }

    @Test
    @Tag("slow")
    @ClusterTest(
            nodes = 2,
            entities = Counter.class,
            release = FormerMuster.PREVIOUS,
            jvmFlags = {"-Dmuster.downing.strategy=static-quorum", "-Dmuster.downing.static-quorum.size=1"})
    void a_cluster_with_another_downing_strategy_needs_a_full_stop(Cluster cluster) {
        requireRefusals(cluster, LOCKED_OUT);
    }

    @Test
    @Tag("slow")
    @ClusterTest(nodes = 1, setup = TwoClusters.class, release = FormerMuster.PREVIOUS)
    void all_clusters_on_a_store_must_stop(Cluster cluster, History history) {
        ClusterNode first = cluster.node("n1");
        ClusterNode second = cluster.start();
        second.stop();

        requireServing(
                cluster,
                history,
                first,
                () -> requireRefused(cluster, second, Release.present(), "the cluster [n1] at "));
        first.stop();
        second.restart(Release.present());

        requireRefused(cluster, first, Release.of(Path.of(FormerMuster.PREVIOUS)), CONTRACT_REPLACED);
        first.restart(Release.present());
        Audit.requireValid(cluster, first, history);
    }

    @Nested
    @Tag("slow")
    class OnPostgresql extends PostgresqlFixture {
        @Test
        @ClusterTest(nodes = 2, entities = Ledger.class, setup = StoreDiscovery.class, release = FormerMuster.PREVIOUS)
        void the_previous_release_needs_a_full_stop(Cluster cluster, History history) {
            requireFullStop(cluster, history);
        }
    }

    @Nested
    @Tag("slow")
    class InCassandra {
        private static final String KEYSPACE = "-Dmuster.persistence.cassandra.keyspace=";

        @BeforeAll
        static void createKeyspace() throws Exception {
            OnCassandra.requireServer();
            OnCassandra.reachedAt(SharedCassandraServer.findOrStart().address());
            try (CqlSession session = OnCassandra.connect()) {
                PreviousSchema.statements("full_stop_2", 1)
                        .forEach(cql ->
                                session.execute(com.datastax.oss.driver.api.core.cql.SimpleStatement.newInstance(cql)
                                        .setTimeout(Duration.ofMinutes(1))));
            }
        }

        @Test
        @ClusterTest(
                nodes = 2,
                entities = Ledger.class,
                setup = OnCassandra.class,
                release = FormerMuster.PREVIOUS,
                jvmFlags = KEYSPACE + "full_stop_2")
        void tables_of_version_2_need_a_full_stop(Cluster cluster, History history) {
            requireFullStop(cluster, history);
        }

        @Test
        @ClusterTest(
                nodes = 2,
                entities = Ledger.class,
                setup = OnCassandra.class,
                release = FormerMuster.PREVIOUS,
                jvmFlags = {OnCassandra.MAKE_TABLES, KEYSPACE + "full_stop_3"})
        void tables_of_version_3_need_a_full_stop(Cluster cluster, History history) {
            requireFullStop(cluster, history);
        }
    }

    @Nested
    @Tag("slow")
    class EarlierReleases {
        @BeforeAll
        static void unpack() throws IOException, InterruptedException {
            FormerMuster.unpack(FormerMuster.OLDEST);
            FormerMuster.unpack(FormerMuster.WITH_WORKFLOWS);
            FormerMuster.unpack(FormerMuster.WITH_POSTGRESQL);
            FormerMuster.unpack(FormerMuster.WITH_VIEWS);
            FormerMuster.unpack(FormerMuster.WITH_SCHEDULES);
            FormerMuster.unpack(FormerMuster.WITH_CONTEXTS);
            FormerMuster.unpack(FormerMuster.WITH_HELD_SHARES);
        }

        @Test
        @ClusterTest(nodes = 2, entities = Counter.class, release = FormerMuster.OLDEST)
        void the_oldest_release_is_refused_by_members(Cluster cluster) throws IOException {
            FormerMuster.makeJournalPrivate(cluster);

            requireRefusals(cluster, REFUSED);
        }

        @Test
        @ClusterTest(nodes = 2, release = FormerMuster.WITH_WORKFLOWS)
        void the_release_with_workflows_is_refused_by_members(Cluster cluster) {
            requireRefusals(cluster, REFUSED);
        }

        @Test
        @ClusterTest(nodes = 2, entities = Counter.class, release = FormerMuster.WITH_POSTGRESQL)
        void the_release_with_postgresql_is_locked_out(Cluster cluster) {
            requireRefusals(cluster, CONTRACT_REPLACED);
        }

        @Test
        @ClusterTest(nodes = 2, entities = Counter.class, release = FormerMuster.WITH_VIEWS)
        void the_release_with_views_is_locked_out(Cluster cluster) {
            requireRefusals(cluster, CONTRACT_REPLACED);
        }

        @Test
        @ClusterTest(nodes = 2, entities = Counter.class, release = FormerMuster.WITH_SCHEDULES)
        void the_release_with_schedules_is_locked_out(Cluster cluster) {
            requireRefusals(cluster, LOCKED_OUT);
        }

        @Test
        @ClusterTest(nodes = 2, release = FormerMuster.WITH_SCHEDULES)
        void the_release_with_schedules_is_refused_by_members(Cluster cluster) {
            requireRefusals(cluster, REFUSED);
        }

        @Test
        @ClusterTest(nodes = 2, entities = Counter.class, release = FormerMuster.WITH_CONTEXTS)
        void the_release_with_contexts_is_locked_out(Cluster cluster) {
            requireRefusals(cluster, LOCKED_OUT);
        }

        @Test
        @ClusterTest(nodes = 2, entities = Counter.class, release = FormerMuster.WITH_HELD_SHARES)
        void the_release_with_held_shares_is_locked_out(Cluster cluster) {
            requireRefusals(cluster, LOCKED_OUT);
        }
    }

    /** The old cluster ends with a crash, which leaves its member in the cluster record. */
    private static void requireFullStop(Cluster cluster, History history) {
        ClusterNode first = cluster.node("n1");
        ClusterNode second = cluster.node("n2");
        Release old = Release.of(Path.of(FormerMuster.PREVIOUS));
        cluster.awaitAllUp();
        second.stop();

        requireServing(cluster, history, first, () -> {
            requireRefused(cluster, second, Release.present(), FULL_STOP);
            second.restart(old);
            cluster.awaitAllUp();
            second.stop();
        });

        first.kill();
        first.restart(Release.present());
        requireServing(cluster, history, first, () -> requireRefused(cluster, second, old, LOCKED_OUT));

        first.stop();
        requireRefused(cluster, first, old, LOCKED_OUT);
        first.restart(Release.present());
        Audit.requireValid(cluster, first, history);
    }

    private static void requireRefusals(Cluster cluster, String reasonOfOldNode) {
        ClusterNode upgraded = cluster.node("n1");
        ClusterNode old = cluster.node("n2");
        cluster.awaitAllUp();
        upgraded.stop();

        requireRefused(cluster, upgraded, Release.present(), FULL_STOP);
        cluster.awaitAllUp();

        old.stop();
        upgraded.restart();
        requireRefused(old::restart, reasonOfOldNode);
        cluster.await("the refused node has exited", Cluster.PATIENCE, () -> !old.isAlive());
        cluster.awaitAllUp();
    }

    /** Asserts that a member acknowledges writes before and after an action, and answers every request meanwhile. */
    private static void requireServing(Cluster cluster, History history, ClusterNode member, Runnable action) {
        try (Load load = Load.beginPatiently(history, List.of(member))) {
            load.awaitAcknowledged(cluster, 100);
            action.run();
            load.awaitAcknowledged(cluster, 100);
            Audit.requireAnswered(load);
        }
        assertThat(member.isTerminated()).isFalse();
    }

    private static void requireRefused(Cluster cluster, ClusterNode node, Release release, String reason) {
        requireRefused(() -> node.restart(release), reason);
        cluster.await("the refused node has exited", Cluster.PATIENCE, () -> !node.isAlive());
    }

    private static void requireRefused(Runnable start, String reason) {
        assertThatThrownBy(start::run).hasMessageContaining(reason);
    }
}
