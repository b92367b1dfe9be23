package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.history.History;
import java.time.Duration;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Runs 25 nodes on PostgreSQL and reports the cost of an idle node in clusters of 3, 9 and
 * 25. The first node forms the cluster, and the kit starts as many others at a time as the machine has processors.
 *
 * <p>It needs the whole machine for several minutes, so its name keeps it out of the normal build. Run it with
 * {@code .ci/full large}.
 *
 * <p>One test uses the default timings instead, and prints the phases of a recovery. It starts {@code -Dlarge.nodes}
 * nodes (default 5) one by one, but only while they use less than {@code -Dlarge.max-load} (default 0.8) of the
 * processors. If it stops early, it measures the size that it has reached and then fails.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LargeClusterRun {
    private static final int SHARDS = 256;
    /** Enough counters to have some in nearly every shard. */
    private static final int COUNTERS = 1000;

    /** How many nodes are killed together, and later restarted together. */
    private static final int BATCH_SIZE = 5;

    /** Lets the compiler and the first rebalancing finish. */
    private static final Duration IDLE_WARM_UP = Duration.ofSeconds(40);

    private static final Duration IDLE_MEASUREMENT = Duration.ofSeconds(30);

    /** How long the test with default timings keeps adding nodes. */
    private static final Duration GROWTH_LIMIT = Duration.ofSeconds(200);

    /** With default timings, a step that takes this long shows that the machine is overloaded. */
    private static final Duration STEP_LIMIT = Duration.ofSeconds(40);

    /** A new node keeps the compilers busy, so the load gets this many samples of a second to come down. */
    private static final int LOAD_SAMPLES = 10;

    /**
     * With the timings of the {@code lan} profile, two processors are saturated by about 13 idle nodes. These values
     * reduce the periodic messages and thread wake-ups, and keep retries from adding to the load of a busy machine.
     */
    private static final Map<String, String> SLOW_TIMINGS = Map.ofEntries(
            Map.entry("muster.downing.wan.lease", "60 s"),
            Map.entry("muster.sharding.transport-dispatcher.fork-join-executor.parallelism-min", "3"),
            Map.entry("pekko.actor.default-dispatcher.fork-join-executor.parallelism-min", "2"),
            Map.entry("pekko.actor.internal-dispatcher.fork-join-executor.parallelism-min", "2"),
            Map.entry("pekko.cluster.failure-detector.heartbeat-interval", "5 s"),
            Map.entry("pekko.cluster.failure-detector.monitored-by-nr-of-members", "3"),
            Map.entry("pekko.cluster.scheduler.tick-duration", "100 ms"),
            Map.entry("pekko.cluster.sharding.retry-interval", "2 s"),
            Map.entry("pekko.cluster.sharding.updating-state-timeout", "5 s"),
            Map.entry("pekko.cluster.sharding.waiting-for-state-timeout", "5 s"),
            Map.entry("pekko.remote.artery.advanced.handshake-timeout", "60 s"),
            Map.entry("pekko.remote.artery.advanced.inject-handshake-interval", "60 s"),
            Map.entry("pekko.remote.artery.advanced.tcp.connection-timeout", "30 s"),
            Map.entry("pekko.remote.artery.bind.bind-timeout", "60 s"),
            Map.entry("pekko.scheduler.tick-duration", "100 ms"));

    private PostgresqlServer store;
    private Cluster cluster;
    private KeyedCounters counters;

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            // Unlike the builder's settings, system properties override the profile's values for Pekko.
            SLOW_TIMINGS.forEach(System::setProperty);
            ConfigFactory.invalidateCaches();
            new ActivationTracker().prepare(name, node);
            node.profile(Profile.WAN)
                    .joinTimeout(Cluster.PATIENCE)
                    .shards(SHARDS)
                    .entity(Counter.class, Counter::new)
                    .entity(Ledger.class, Ledger::new);
        }
    }

    static final class DefaultTimings implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.profile(Profile.LAN).joinTimeout(STEP_LIMIT).shards(SHARDS).entity(Counter.class, Counter::new);
        }
    }

    @BeforeAll
    void startStore() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        store = PostgresqlServer.start("max_connections=250");
    }

    @AfterAll
    void stopStore() {
        if (store != null) {
            store.close();
        }
    }

    @Test
    @ClusterTest(nodes = 3, autoStart = false, setup = Setup.class)
    void three_nodes_stay_up_while_idle(Cluster testCluster) {
        formAndServe(testCluster);
        reportIdleCost();
    }

    @Test
    @ClusterTest(nodes = 9, autoStart = false, setup = Setup.class)
    void nine_nodes_stay_up_while_idle(Cluster testCluster) {
        formAndServe(testCluster);
        reportIdleCost();
    }

    @Test
    @ClusterTest(nodes = 25, autoStart = false, setup = Setup.class)
    void twenty_five_nodes_survive_five_kills_and_a_rolling_restart(Cluster testCluster, History history) {
        formAndServe(testCluster);
        reportIdleCost();

        try (Load load = Load.begin(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 200);
            loseFiveNodes(load);
            restartEachNode(load);
            report(load + "; " + load.takeWaits());
        }

        requireEveryNodeServes();
        Audit.requireValid(cluster, cluster.node("n1"), history);
    }

    @Test
    @ClusterTest(nodes = 1, autoStart = false, setup = DefaultTimings.class)
    void recovers_from_kills_with_default_timings(Cluster testCluster) {
        int size = Integer.getInteger("large.nodes", 5);
        assertThat(size).as("large.nodes").isBetween(3, 32);
        use(testCluster);
        grow(size, Double.parseDouble(System.getProperty("large.max-load", "0.8")));
        assertThat(cluster.nodes()).as("nodes that this machine carries").hasSizeGreaterThanOrEqualTo(3);
        counters.increment(cluster.node("n1"), STEP_LIMIT);
        reportIdleCost(Duration.ofSeconds(10), Duration.ofSeconds(10));

        timeRecovery();

        assertThat(cluster.nodes().size())
                .as("nodes that this machine carries; the recovery succeeded at that size")
                .isEqualTo(size);
    }

    private void grow(int size, double maxLoad) {
        long beginNanos = System.nanoTime();
        while (true) {
            cluster.start();
            cluster.awaitAllUp(STEP_LIMIT);
            reportSince(beginNanos, "up");
            if (cluster.nodes().size() == size) {
                return;
            }
            if (System.nanoTime() - beginNanos > GROWTH_LIMIT.toNanos()) {
                report("adding no more nodes, because " + GROWTH_LIMIT.toSeconds() + " s have passed");
                return;
            }
            double load = sampleLoad();
            for (int sample = 1; sample < LOAD_SAMPLES && load >= maxLoad; sample++) {
                load = sampleLoad();
            }
            report("the nodes use " + Math.round(100 * load) + "% of the processors");
            if (load >= maxLoad) {
                report("adding no more nodes, because the processors have no room");
                return;
            }
        }
    }

    /** Returns the share of all processors that the nodes use during the next second. */
    private double sampleLoad() {
        Duration cpuBefore = cpuTime();
        long beginNanos = System.nanoTime();
        stayIdle(Duration.ofSeconds(1));
        double processors = (double) cpuTime().minus(cpuBefore).toNanos() / (System.nanoTime() - beginNanos);
        return processors / Runtime.getRuntime().availableProcessors();
    }

    /** Kills up to five nodes, but only a minority, and reports the phases even if the recovery fails. */
    private void timeRecovery() {
        List<ClusterNode> killed =
                oldestAndFirst(Math.min(BATCH_SIZE, (cluster.nodes().size() - 1) / 2));
        List<ClusterNode> survivors = nodesExcept(killed);
        ClusterNode client = survivors.get(survivors.size() - 1);
        // The client learns the owners of all shards before the clock starts.
        counters.increment(client, STEP_LIMIT);

        RecoveryPhases phases = new RecoveryPhases(cluster, counters, client, killed);
        runTogether(killed, ClusterNode::kill);
        try {
            phases.awaitRecovery(STEP_LIMIT);
            cluster.awaitUp(survivors, STEP_LIMIT);
            counters.increment(client, STEP_LIMIT);
        } finally {
            phases.describe().forEach(this::report);
        }
    }

    private void use(Cluster testCluster) {
        cluster = testCluster;
        counters = new KeyedCounters(cluster, COUNTERS);
        cluster.usePostgresql(store.createDatabase());
    }

    private void formAndServe(Cluster testCluster) {
        use(testCluster);
        long beginNanos = System.nanoTime();
        cluster.startInitialNodes();
        cluster.awaitAllUp();
        reportSince(beginNanos, "all nodes are up");
        requireEveryNodeServes();
    }

    private void requireEveryNodeServes() {
        counters.increment(cluster.node("n1"));
        cluster.awaitOnAll("the node hosts a shard", node -> hostedShards(node) > 0);
        IntSummaryStatistics shards = cluster.nodes().stream()
                .mapToInt(host -> host.call(LargeClusterRun::hostedShards))
                .summaryStatistics();
        report("each node hosts " + shards.getMin() + " to " + shards.getMax() + " shards");
    }

    private static int hostedShards(Node node) {
        return (int) node.shards(Counter.class).stream()
                .filter(shard -> shard.epoch() > 0)
                .count();
    }

    private void reportIdleCost() {
        reportIdleCost(IDLE_WARM_UP, IDLE_MEASUREMENT);
    }

    private void reportIdleCost(Duration warmUp, Duration measurement) {
        List<ClusterNode> nodes = cluster.nodes();
        Set<Long> pids = nodes.stream().map(ClusterNode::pid).collect(Collectors.toSet());
        IntPredicate isNodePort =
                port -> nodes.stream().anyMatch(node -> node.address().endsWith(":" + port));
        stayIdle(warmUp);

        SocketTraffic trafficBefore = SocketTraffic.of(pids);
        Duration cpuBefore = cpuTime();
        long beginNanos = System.nanoTime();
        stayIdle(measurement);
        Duration cpu = cpuTime().minus(cpuBefore);
        double nodeSeconds = nodes.size() * (System.nanoTime() - beginNanos) / 1e9;
        SocketTraffic traffic = SocketTraffic.of(pids);

        long peerBytes = traffic.sentBytesSince(trafficBefore, isNodePort);
        assertThat(peerBytes).isPositive();
        report(String.format(
                Locale.ROOT,
                "an idle node uses %.1f ms of CPU per second and %d connections; it sends %.0f B/s to its peers and %.0f B/s to the store",
                cpu.toMillis() / nodeSeconds,
                traffic.sockets().size() / nodes.size(),
                peerBytes / nodeSeconds,
                traffic.sentBytesSince(trafficBefore, port -> port == store.port()) / nodeSeconds));
    }

    private void stayIdle(Duration duration) {
        cluster.during(
                "no node is removed", duration, () -> cluster.nodes().stream().noneMatch(ClusterNode::isTerminated));
    }

    private Duration cpuTime() {
        return cluster.nodes().stream().map(ClusterNode::cpuTime).reduce(Duration.ZERO, Duration::plus);
    }

    /** Kills the node of the shard coordinators and four others, and then starts them all again at the same time. */
    private void loseFiveNodes(Load load) {
        List<ClusterNode> killed = oldestAndFirst(BATCH_SIZE);
        List<ClusterNode> survivors = nodesExcept(killed);
        load.use(survivors);

        long beginNanos = System.nanoTime();
        killed.forEach(ClusterNode::kill);
        counters.increment(survivors.get(0));
        reportSince(beginNanos, "five nodes are killed; all counters accept writes");
        cluster.awaitUp(survivors, Cluster.PATIENCE);
        load.awaitAcknowledged(cluster, 200);

        beginNanos = System.nanoTime();
        runTogether(killed, ClusterNode::restart);
        cluster.awaitAllUp();
        reportSince(beginNanos, "their successors are up");
        counters.increment(killed.get(0));
    }

    private List<ClusterNode> oldestAndFirst(int count) {
        return Stream.concat(Stream.of(OldestMember.of(cluster)), cluster.nodes().stream())
                .distinct()
                .limit(count)
                .toList();
    }

    private void restartEachNode(Load load) {
        long beginNanos = System.nanoTime();
        for (int first = 0; first < cluster.nodes().size(); first += BATCH_SIZE) {
            List<ClusterNode> batch = cluster.nodes().subList(first, first + BATCH_SIZE);
            load.use(nodesExcept(batch));
            runTogether(batch, ClusterNode::stop);
            runTogether(batch, ClusterNode::restart);
            cluster.awaitAllUp();
            load.awaitAcknowledged(cluster, 50);
        }
        reportSince(beginNanos, "every node is restarted");
    }

    private static void runTogether(List<ClusterNode> nodes, Consumer<ClusterNode> action) {
        nodes.stream()
                .map(node -> CompletableFuture.runAsync(() -> action.accept(node), task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private List<ClusterNode> nodesExcept(List<ClusterNode> excluded) {
        return cluster.nodes().stream().filter(node -> !excluded.contains(node)).toList();
    }

    private void reportSince(long beginNanos, String event) {
        report(event + " after "
                + Duration.ofNanos(System.nanoTime() - beginNanos).toMillis() / 1000.0 + " s");
    }

    private void report(String line) {
        cluster.note(line);
        System.out.println(cluster.nodes().size() + " nodes: " + line);
    }
}
