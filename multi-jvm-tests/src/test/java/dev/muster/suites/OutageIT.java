package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.FaultInForce;
import dev.muster.testkit.formation.Formation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Measures how long a cluster of two, three or five nodes takes, after each kind of outage, until every remaining node
 * gets replies from all entities again. It prints the rows of the table in tools/benchmarks/results.md, each prefixed
 * with {@code outage}.
 */
@Tag("chaos")
class OutageIT {
    @Nested
    @ClusterTest(
            nodes = 2,
            formation = Formation.TOGETHER,
            entities = Ledger.class,
            setup = ActivationTracker.class,
            faults = FaultKind.PARTITION,
            network = {NetworkMode.NFTABLES, NetworkMode.PROXY})
    class OfTwo extends Outages {}

    @Nested
    @ClusterTest(
            nodes = 3,
            formation = Formation.TOGETHER,
            entities = Ledger.class,
            setup = ActivationTracker.class,
            faults = FaultKind.PARTITION,
            network = {NetworkMode.NFTABLES, NetworkMode.PROXY})
    class OfThree extends Outages {}

    @Nested
    @ClusterTest(
            nodes = 5,
            formation = Formation.TOGETHER,
            entities = Ledger.class,
            setup = ActivationTracker.class,
            faults = FaultKind.PARTITION,
            network = {NetworkMode.NFTABLES, NetworkMode.PROXY})
    class OfFive extends Outages {}

    abstract static class Outages {
        private static final Duration MINUTE = Duration.ofMinutes(1);

        @Test
        void measures_recovery_from_a_process_crash(Cluster cluster) {
            begin(cluster);
            cluster.node("n1").kill();
            report(cluster, "a process ends", untilServed(cluster, List.of(cluster.node("n1"))));
        }

        /** Cuts off the largest group that is not more than half of the nodes. */
        @Test
        void measures_recovery_from_a_one_minute_partition(Cluster cluster) {
            begin(cluster);
            List<ClusterNode> few = cluster.nodes().subList(0, cluster.nodes().size() / 2);
            List<ClusterNode> many = new ArrayList<>(cluster.nodes());
            many.removeAll(few);
            long sinceNanos = System.nanoTime();
            FaultInForce cut = cluster.network().partition(few, many);
            List<ClusterNode> served = firstServed(cluster, few, many);
            double seconds = secondsSince(sinceNanos);
            cluster.during(
                    "the others go on",
                    MINUTE.minusSeconds((long) seconds),
                    () -> served.stream().allMatch(ClusterNode::isAlive));
            cut.heal();
            cluster.recover();
            assertThat(served).allMatch(ClusterNode::isAlive);
            report(cluster, "a cut of a minute, " + served.size() + " go on", seconds);
        }

        /** To the other nodes, a pause looks like a lost host: there are neither replies nor refused connections. */
        @Test
        void measures_recovery_from_a_30_second_pause(Cluster cluster) {
            begin(cluster);
            ClusterNode paused = cluster.node("n1");
            long sinceNanos = System.nanoTime();
            paused.pause();
            double seconds = untilServed(cluster, List.of(paused));
            cluster.await("30 s have passed", MINUTE, () -> secondsSince(sinceNanos) >= 30);
            paused.resume();
            paused.awaitTerminated(Cluster.PATIENCE);
            report(cluster, "a pause of 30 s", seconds);
        }

        /** The nodes share a lock file, which proves both exits, so even one survivor of three continues. */
        @Test
        void measures_recovery_from_two_simultaneous_crashes(Cluster cluster) {
            begin(cluster);
            List<ClusterNode> killed = cluster.nodes("n1", "n2");
            killed.forEach(ClusterNode::kill);
            boolean hasSurvivor = cluster.nodes().size() > killed.size();
            double seconds;
            if (hasSurvivor) {
                seconds = untilServed(cluster, killed);
            } else {
                long sinceNanos = System.nanoTime();
                killed.stream()
                        .map(node -> CompletableFuture.runAsync(node::restart))
                        .toList()
                        .forEach(CompletableFuture::join);
                untilServed(cluster, List.of());
                seconds = secondsSince(sinceNanos);
            }
            report(cluster, "two at once" + (hasSurvivor ? "" : ", both started again"), seconds);
        }

        /** Simulates the loss of unsynced data by deleting SQLite's write-ahead log. */
        @Test
        void measures_recovery_from_a_power_loss_on_all_nodes(Cluster cluster) throws IOException {
            begin(cluster);
            cluster.nodes().forEach(ClusterNode::kill);
            try (Stream<Path> files = Files.walk(cluster.folder())) {
                for (Path file : files.toList()) {
                    if (file.getFileName().toString().matches("journal\\.db-(wal|shm)")) {
                        Files.delete(file);
                    }
                }
            }
            long sinceNanos = System.nanoTime();
            cluster.recover();
            untilServed(cluster, List.of());
            report(cluster, "power is lost, all started again", secondsSince(sinceNanos));
        }

        private static void begin(Cluster cluster) {
            cluster.awaitAllUp();
            untilServed(cluster, List.of());
        }

        private static List<ClusterNode> firstServed(Cluster cluster, List<ClusterNode> few, List<ClusterNode> many) {
            List<List<ClusterNode>> served = new ArrayList<>();
            cluster.await("one side answers for all entities", Cluster.PATIENCE, () -> {
                for (List<ClusterNode> side : List.of(few, many)) {
                    boolean isWhole = side.stream().allMatch(node -> view(node) == side.size() && answersAll(node));
                    if (isWhole && served.isEmpty()) {
                        served.add(side);
                    }
                }
                return !served.isEmpty();
            });
            return served.get(0);
        }

        private static int view(ClusterNode node) {
            return node.isTerminated() ? 0 : node.members().size();
        }

        /** Returns the seconds from now until every node except the lost ones gets replies from all entities. */
        private static double untilServed(Cluster cluster, List<ClusterNode> lost) {
            long sinceNanos = System.nanoTime();
            List<ClusterNode> left = new ArrayList<>(cluster.nodes());
            left.removeAll(lost);
            cluster.await(
                    "all entities answer", Cluster.PATIENCE, () -> left.stream().allMatch(Outages::answersAll));
            return secondsSince(sinceNanos);
        }

        private static boolean answersAll(ClusterNode node) {
            List<String> ledgers = Load.ledgers();
            return !node.isTerminated()
                    && node.<List<String>>call(member -> LedgerRequests.answering(member, new ArrayList<>(ledgers)))
                                    .size()
                            == ledgers.size();
        }

        private static double secondsSince(long nanos) {
            return (System.nanoTime() - nanos) / 1e9;
        }

        private static void report(Cluster cluster, String what, double seconds) {
            System.out.printf(
                    Locale.ROOT,
                    "outage | %d nodes | %s | %.1f s%n",
                    cluster.nodes().size(),
                    what,
                    seconds);
        }
    }
}
