package dev.muster.suites.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/**
 * Runs a shop on four nodes and PostgreSQL under steady load, and requires that no resource drifts. Each of 20 rounds
 * kills, restarts or replaces one of two nodes. The other two run the clients and are measured, because only a JVM that
 * keeps running can reveal a leak. They join last, so the coordinator fails over twice before it settles on one of them.
 *
 * <p>It takes an hour, so its name keeps it out of the normal build. Run it with {@code .ci/full soak}, and set another
 * length with {@code -Dsoak.minutes}.
 */
@ClusterTest(
        nodes = 2,
        autoStart = false,
        setup = ShopSetup.class,
        // By default, a full collection may leave garbage in place, which would count as live arrays.
        jvmFlags = "-XX:MarkSweepDeadRatio=0")
class SoakRun {
    private static final int ROUNDS = 20;
    private static final Duration ROUND =
            Duration.ofMinutes(Long.getLong("soak.minutes", 60)).dividedBy(ROUNDS);
    private static final Path REPORTS = Path.of("target", "soak");

    private static final double MAX_JVM_GROWTH = 1.1;
    /** The store's size follows the cycles of snapshots and sweeps. */
    private static final double MAX_STORE_GROWTH = 1.25;
    /** Generous, because times depend on what else the machine is doing. */
    private static final double MAX_TIME_GROWTH = 2;

    /** A small wake-up schedule is compacted after 1000 writes. */
    private static final long MAX_SCHEDULE_ROWS = 1100;

    private final Trends trends = new Trends();
    private Cluster cluster;
    private List<ClusterNode> measured;
    private Duration cpuTimeSoFar = Duration.ZERO;

    @Test
    void no_resource_drifts_under_steady_load_and_restarts(Cluster testCluster) throws IOException, SQLException {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        cluster = testCluster;
        Files.createDirectories(REPORTS);
        try (PostgresqlServer store = PostgresqlServer.start()) {
            cluster.usePostgresql(store.url());
            cluster.startInitialNodes();
            Queue<ClusterNode> victims = new ArrayDeque<>(cluster.nodes());
            measured = List.of(cluster.start(), cluster.start());
            cluster.awaitAllUp();
            measured.forEach(SoakRun::startShoppers);

            long beginNanos = System.nanoTime();
            for (int round = 1; round <= ROUNDS; round++) {
                victims.add(disrupt(victims.remove(), round));
                runUntil(beginNanos + ROUND.multipliedBy(round).toNanos());
                measure(round, store);
            }
            requireEachOrderCountedOnce();
            trends.describeAll().forEach(this::report);
            assertThat(trends.describeDrifted())
                    .as("figures that drifted; see %s", REPORTS)
                    .isEmpty();
        }
    }

    private static void startShoppers(ClusterNode host) {
        String name = host.name();
        host.run(node -> Shoppers.start(node, name));
    }

    /** Takes the node away in one of four ways, and returns its successor once that is up. */
    private ClusterNode disrupt(ClusterNode victim, int round) {
        boolean isGraceful = round % 3 == 0;
        boolean hasNewAddress = round % 4 >= 2;
        if (isGraceful) {
            victim.stop();
        } else {
            victim.kill();
        }
        cluster.awaitAllUp();
        ClusterNode successor = victim;
        if (hasNewAddress) {
            successor = cluster.start();
        } else {
            victim.restart();
        }
        cluster.awaitAllUp();
        return successor;
    }

    private void runUntil(long endNanos) {
        Duration remaining = Duration.ofNanos(Math.max(0, endNanos - System.nanoTime()));
        cluster.during(
                "no node is removed", remaining, () -> cluster.living().stream().noneMatch(ClusterNode::isTerminated));
        requireNoFailedOrder();
    }

    private void measure(int round, PostgresqlServer store) throws IOException, SQLException {
        measureTimes();
        for (ClusterNode host : measured) {
            JvmUsage jvm = host.call(node -> JvmUsage.measure());
            trends.record(host.name() + " heap MB", jvm.heapBytes() / 1e6, MAX_JVM_GROWTH);
            trends.record(host.name() + " threads", jvm.threads(), MAX_JVM_GROWTH);
            trends.record(host.name() + " open files", (double) jvm.openFiles(), MAX_JVM_GROWTH);
            Files.writeString(REPORTS.resolve(host.name() + "-heap-" + round + ".txt"), jvm.histogram());
        }
        StoreUsage usage = StoreUsage.measure(store.url());
        trends.record("live entities", (double) usage.liveEntities(), MAX_STORE_GROWTH);
        trends.record("bytes per live entity", (double) usage.liveBytes() / usage.liveEntities(), MAX_STORE_GROWTH);
        trends.record("erased entities", (double) usage.erasedEntities());
        trends.record(
                "bytes per erased entity",
                (double) usage.erasedBytes() / Math.max(1, usage.erasedEntities()),
                MAX_STORE_GROWTH);
        trends.record("longest schedule", (double) usage.longestSchedule());
        trends.record("disk MB", usage.diskBytes() / 1e6);
        Files.writeString(REPORTS.resolve("store-" + round + ".txt"), usage.details());
        report("round " + round + ": " + trends.describeLastRound());
        assertThat(usage.longestSchedule()).as("rows of a wake-up schedule").isLessThan(MAX_SCHEDULE_ROWS);
    }

    private void measureTimes() {
        List<Long> writeMicros = new ArrayList<>();
        List<Long> orderMicros = new ArrayList<>();
        for (ClusterNode host : measured) {
            Shoppers.Latencies latencies = host.call(node -> Shoppers.takeLatencies());
            writeMicros.addAll(latencies.writeMicros());
            orderMicros.addAll(latencies.orderMicros());
        }
        assertThat(orderMicros).as("orders that completed in this round").isNotEmpty();
        Duration cpuTime = measured.stream().map(ClusterNode::cpuTime).reduce(Duration.ZERO, Duration::plus);
        trends.record("orders", orderMicros.size());
        trends.record("write p50 ms", Trends.percentile(writeMicros, 50) / 1000, MAX_TIME_GROWTH);
        trends.record("write p99 ms", Trends.percentile(writeMicros, 99) / 1000);
        trends.record("order p50 ms", Trends.percentile(orderMicros, 50) / 1000, MAX_TIME_GROWTH);
        trends.record("order max ms", Trends.percentile(orderMicros, 100) / 1000);
        trends.record(
                "CPU ms per order",
                (double) cpuTime.minus(cpuTimeSoFar).toMillis() / orderMicros.size(),
                MAX_TIME_GROWTH);
        cpuTimeSoFar = cpuTime;
    }

    private void requireNoFailedOrder() {
        for (ClusterNode host : measured) {
            assertThat(host.<List<String>>call(node -> Shoppers.failures()))
                    .as("failed orders of %s", host)
                    .isEmpty();
        }
    }

    private void requireEachOrderCountedOnce() {
        long orders = measured.stream()
                .mapToLong(host -> host.<Long>call(node -> Shoppers.stop(), Cluster.PATIENCE.multipliedBy(2)))
                .sum();
        requireNoFailedOrder();
        report(orders + " orders completed");
        assertThat(measured.get(0).<List<Long>>call(SoakRun::readTotals))
                .as("visits, bills and items taken")
                .containsExactly(orders, orders, orders);
    }

    private static List<Long> readTotals(Node node) {
        List<Customer.Totals> customers = IntStream.range(0, Customer.COUNT)
                .mapToObj(id -> node.entity(Customer.class, "c" + id).await(new Customer.GetTotals()))
                .toList();
        long taken = IntStream.range(0, Stock.COUNT)
                .mapToLong(id -> node.entity(Stock.class, "s" + id).await(new Stock.GetTaken()))
                .sum();
        return List.of(
                customers.stream().mapToLong(Customer.Totals::visits).sum(),
                customers.stream().mapToLong(Customer.Totals::bills).sum(),
                taken);
    }

    private void report(String line) {
        cluster.note(line);
        System.out.println("soak: " + line);
    }
}
