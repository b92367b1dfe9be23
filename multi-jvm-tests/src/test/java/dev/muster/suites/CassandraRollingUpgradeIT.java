package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.datastax.oss.driver.api.core.CqlSession;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.persistence.cassandra.KeyspaceUpgrade;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import dev.muster.testkit.formation.Formation;
import dev.muster.testkit.history.History;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the scenarios of {@link MusterRollingUpgradeIT} and {@link ApplicationRolloutIT} with Cassandra as the store.
 */
@Tag("chaos")
class CassandraRollingUpgradeIT {
    @BeforeAll
    static void start() throws IOException, InterruptedException {
        OnCassandra.requireServer();
        OnCassandra.reachedAt(SharedCassandraServer.findOrStart().address());
        FormerMuster.unpack(FormerMuster.WITH_HELD_SHARES);
        NewerMuster.unpack();
    }

    @Test
    @ClusterTest(
            nodes = 3,
            entities = Ledger.class,
            setup = Remembered.class,
            jvmFlags = {
                OnCassandra.MAKE_TABLES,
                "-Dmuster.persistence.cassandra.keyspace=muster_rolls",
                DowningFlags.LATE,
                DowningFlags.PATIENT
            })
    void three_nodes_are_upgraded_and_rolled_back_under_load(Cluster cluster, History history) {
        new MusterRollingUpgradeIT().requireRollsBothWays(cluster, history);
    }

    @Test
    @ClusterTest(
            nodes = 3,
            entities = Ledger.class,
            setup = OnCassandra.class,
            release = FormerMuster.WITH_HELD_SHARES,
            jvmFlags = {OnCassandra.MAKE_TABLES, "-Dmuster.persistence.cassandra.keyspace=switches"})
    void an_old_keyspace_switches_under_load_after_a_full_stop(Cluster cluster, History history) throws Exception {
        cluster.awaitAllUp();
        List<String> upgrade = List.of(
                "--apply",
                "--keyspace",
                "switches",
                "--servers",
                SharedCassandraServer.findOrStart().address());
        try (Load load = Load.begin(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 200);
        }
        assertThatThrownBy(() -> KeyspaceUpgrade.run(upgrade)).hasMessageContaining("earlier release of Muster");

        UpgradeInFlightIT.upgrade(cluster, ClusterNode::stop);

        try (Load load = Load.begin(history, cluster.nodes("n1", "n2"))) {
            load.awaitAcknowledged(cluster, 200);
            assertThat(KeyspaceUpgrade.run(upgrade)).contains("fast fence");
            load.awaitAcknowledged(cluster, 200);
            UpgradeInFlightIT.replace(cluster, cluster.node("n3"), Release.present());
            load.awaitAcknowledged(cluster, 400);
        }
        Audit.requireValid(cluster, cluster.node("n1"), history);
        try (CqlSession session = OnCassandra.connect()) {
            assertThat(session.execute("SELECT write_first FROM switches.event").all())
                    .anyMatch(row -> !row.isNull(0));
        }
    }

    /** Combines {@link Visits.Remembered} with Cassandra as the store. */
    static final class Remembered implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new Visits.Remembered().prepare(name, node);
            OnCassandra.choose(node);
        }
    }

    /** Selects Cassandra as the store and changes no other setting. */
    static final class InCassandra implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            OnCassandra.choose(node);
        }
    }

    @Test
    @ClusterTest(
            nodes = 3,
            entities = {Cart.class, Wishes.class},
            setup = InCassandra.class,
            release = ApplicationRolloutIT.FORMER,
            jvmFlags = {
                OnCassandra.MAKE_TABLES,
                "-Dmuster.persistence.cassandra.keyspace=release_rolls",
                DowningFlags.LATE,
                DowningFlags.PATIENT
            })
    void replies_stay_correct_during_a_rollout_a_rollback_and_a_second_rollout(Cluster cluster) {
        new ApplicationRolloutIT().requireRightAnswers(cluster);
    }

    @Test
    @ClusterTest(
            nodes = 4,
            formation = Formation.TOGETHER,
            entities = {Cart.class, Ledger.class, Wishes.class},
            setup = OnCassandra.class,
            jvmFlags = {OnCassandra.MAKE_TABLES, "-Dmuster.persistence.cassandra.keyspace=together"})
    void one_of_several_simultaneously_starting_nodes_writes_the_contract_and_all_serve(Cluster cluster) {
        cluster.awaitAllUp();
        for (ClusterNode node : cluster.nodes()) {
            String cart = node.name();
            assertThat(node.<Long>call(member -> member.entity(Cart.class, cart).await(new Cart.Put(3))))
                    .isEqualTo(3);
        }
        try (CqlSession session = OnCassandra.connect()) {
            assertThat(session.execute("SELECT revision FROM together.state WHERE persistence_id = 'muster contract|'")
                            .all())
                    .extracting(row -> row.getLong("revision"))
                    .containsExactly(1L);
        }
    }
}
