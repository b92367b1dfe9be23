package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.cassandra.CassandraProxy;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.history.History;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests entities stored in Cassandra while writing nodes are killed or paused, and while the store is paused. */
class CassandraIT {
    private static SharedCassandraServer server;
    private static CassandraProxy proxy;

    @BeforeAll
    static void start() throws IOException, InterruptedException, SQLException {
        OnCassandra.requireServer();
        Views.clear("cassandra");
        server = SharedCassandraServer.findOrStart();
        proxy = new CassandraProxy(server.address());
        OnCassandra.reachedAt(proxy.address());
    }

    @AfterAll
    static void stop() throws IOException {
        if (proxy != null) {
            proxy.close();
        }
    }

    @Test
    @Tag("chaos")
    @ClusterTest(
            nodes = 3,
            entities = Ledger.class,
            setup = OnCassandra.class,
            jvmFlags = {
                OnCassandra.MAKE_TABLES,
                "-Dmuster.persistence.cassandra.keyspace=killed",
                DowningFlags.LATE,
                DowningFlags.PATIENT
            })
    void no_acknowledged_write_is_lost_when_a_writing_node_is_killed(Cluster cluster, History history) {
        cluster.awaitAllUp();
        List<ClusterNode> others = cluster.nodes("n1", "n2");
        try (Load load = Load.begin(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 200);
            cluster.node("n3").kill();
            load.use(others);
            cluster.awaitUp(others, Cluster.PATIENCE);
            load.awaitAcknowledged(cluster, 200);
            cluster.note(load.toString());
        }
        Audit.requireValid(cluster, cluster.node("n1"), history);
    }

    @Test
    @Tag("chaos")
    @ClusterTest(
            nodes = 3,
            entities = Ledger.class,
            setup = OnCassandra.class,
            jvmFlags = {OnCassandra.MAKE_TABLES, "-Dmuster.persistence.cassandra.keyspace=paused"})
    void a_writer_that_resumes_after_being_replaced_does_no_harm(Cluster cluster, History history) {
        cluster.awaitAllUp();
        ClusterNode third = cluster.node("n3");
        List<ClusterNode> others = cluster.nodes("n1", "n2");
        try (Load load = Load.begin(history, others)) {
            load.awaitAcknowledged(cluster, 200);
            third.pause();
            cluster.awaitUp(others, Cluster.PATIENCE);
            load.awaitAcknowledged(cluster, 200);
            third.resume();
            third.awaitTerminated(Cluster.PATIENCE);
            load.awaitAcknowledged(cluster, 100);
            cluster.note(load.toString());
        }
        Audit.requireValid(cluster, cluster.node("n1"), history);
    }

    @Test
    @Tag("chaos")
    @ClusterTest(
            nodes = 3,
            entities = Ledger.class,
            setup = OnCassandra.class,
            jvmFlags = {OnCassandra.MAKE_TABLES, "-Dmuster.persistence.cassandra.keyspace=takeover"})
    void a_write_paused_across_a_takeover_is_rejected_and_its_caller_notified(Cluster cluster) {
        StoreFaultsIT.requireStaleWriteRefused(cluster, owner -> {
            // An index entry precedes the write, and only the write itself contains the sender.
            CountDownLatch release = proxy.holdNextRequestContaining(StoreFaultsIT.STALE_SENDER);
            return new StoreFaultsIT.Obstacle(proxy::hasInterceptedRequest, () -> {}, release::countDown);
        });
    }

    @Test
    @Tag("chaos")
    @ClusterTest(
            nodes = 3,
            entities = Purse.class,
            setup = ViewsOnCassandra.class,
            jvmFlags = {
                OnCassandra.MAKE_TABLES,
                "-Dmuster.persistence.cassandra.keyspace=views",
                "-D" + Views.NAME + "=cassandra",
                DowningFlags.LATE,
                DowningFlags.PATIENT
            })
    void projections_are_correct_after_their_nodes_are_killed(Cluster cluster) {
        ConsumersIT.requireRightViewsAfterRandomKills(cluster, 4);
    }

    @Test
    @Tag("chaos")
    @ClusterTest(
            nodes = 2,
            entities = Counter.class,
            setup = OnCassandra.class,
            jvmFlags = {OnCassandra.MAKE_TABLES, "-Dmuster.persistence.cassandra.keyspace=contested"})
    void each_of_two_owners_reports_accurately_what_it_stored(Cluster cluster) {
        TwoOwnersIT.requireOneOwnerAtATime(cluster);
    }

    @Test
    @Tag("chaos")
    @ClusterTest(
            nodes = 3,
            entities = Ledger.class,
            setup = OnCassandra.class,
            jvmFlags = {OnCassandra.MAKE_TABLES, "-Dmuster.persistence.cassandra.keyspace=down"})
    void cluster_survives_a_30_second_store_pause_and_resumes_using_the_store(Cluster cluster, History history)
            throws Exception {
        cluster.awaitAllUp();
        try (Load load = Load.begin(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 200);
            signal("STOP");
            try {
                cluster.during(
                        "every node remains a member",
                        Duration.ofSeconds(30),
                        () -> cluster.nodes().stream()
                                .allMatch(node -> node.members().size() == 3));
            } finally {
                signal("CONT");
            }
            load.awaitAcknowledged(cluster, 200);
            cluster.note(load.toString());
        }
        Audit.requireValid(cluster, cluster.node("n1"), history);
    }

    private static void signal(String name) throws IOException, InterruptedException {
        String pid = Long.toString(server.process().pid());
        assertThat(new ProcessBuilder("kill", "-" + name, pid).start().waitFor())
                .isZero();
    }
}
