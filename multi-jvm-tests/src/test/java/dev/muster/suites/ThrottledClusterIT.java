package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.RequestOutcome;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Overloads three nodes that have the Kubernetes manifest's JVM options, and a quota of 0.3 processors each. */
@Tag("chaos")
@ClusterTest(
        entities = Counter.class,
        profile = Profile.LAN,
        jvmFlags = {
            "-XX:TieredStopAtLevel=4",
            "-XX:-UseSerialGC",
            "-XX:+UseG1GC",
            "-Xmx614m",
            "-XX:+ExitOnOutOfMemoryError",
            "-XX:ActiveProcessorCount=1"
        })
class ThrottledClusterIT {
    private static final double QUOTA = 0.3;
    private static final int OVERLOAD = 5;
    private static final int ENTITIES = 512;
    private static final Duration WARM_UP = Duration.ofSeconds(60);
    private static final Duration CAPACITY_TIME = Duration.ofSeconds(20);
    private static final Duration OVERLOAD_TIME = Duration.ofSeconds(Long.getLong("throttled.seconds", 300));

    @Test
    void five_times_the_capacity_removes_no_node_and_all_serve_within_ten_seconds_afterward(Cluster cluster) {
        List<String> members = cluster.node("n1").members();
        double capacity = measureCapacity(cluster);
        long perNode = Math.round(OVERLOAD * capacity / cluster.nodes().size());

        long sentBefore = sum(cluster, Load.SENT_COUNT);
        long answeredBefore = sum(cluster, Load.ANSWERED_COUNT);
        cluster.nodes().forEach(node -> node.run(member -> Load.startAtRate(member, perNode)));
        cluster.during("no node exits", OVERLOAD_TIME, () -> cluster.living().size() == members.size());
        cluster.nodes().forEach(node -> node.run(member -> Load.IS_RUNNING.set(false)));
        long endNanos = System.nanoTime();
        cluster.awaitOnAll("every entity answers", node -> readTotal(node) >= 0);
        Duration recovery = Duration.ofNanos(System.nanoTime() - endNanos);

        System.out.printf(
                "Capacity %.0f/s, sent %d/s, answered %d/s, recovery %d ms%n",
                capacity,
                (sum(cluster, Load.SENT_COUNT) - sentBefore) / OVERLOAD_TIME.toSeconds(),
                (sum(cluster, Load.ANSWERED_COUNT) - answeredBefore) / OVERLOAD_TIME.toSeconds(),
                recovery.toMillis());
        assertThat(recovery).isLessThan(Duration.ofSeconds(10));
        assertThat(cluster.nodes())
                .allSatisfy(node -> assertThat(node.members()).isEqualTo(members));
        cluster.awaitOnAll("all asks have ended", node -> Load.PENDING.get() == 0);
        long answered = sum(cluster, Load.ANSWERED_COUNT);
        assertThat(cluster.node("n1").<Long>call(ThrottledClusterIT::readTotal))
                .isBetween(answered, answered + sum(cluster, Load.UNKNOWN_COUNT));
    }

    /** Returns the writes per second that callers who wait for their replies get from the throttled, warm cluster. */
    private static double measureCapacity(Cluster cluster) {
        cluster.nodes().forEach(node -> node.run(Load::startWaitingCallers));
        cluster.during("the nodes warm up", WARM_UP, () -> true);
        cluster.nodes().forEach(node -> node.cpuQuota(QUOTA));
        long before = sum(cluster, Load.ANSWERED_COUNT);
        cluster.during("the capacity is measured", CAPACITY_TIME, () -> true);
        double capacity = (double) (sum(cluster, Load.ANSWERED_COUNT) - before) / CAPACITY_TIME.toSeconds();
        cluster.nodes().forEach(node -> node.run(member -> Load.IS_RUNNING.set(false)));
        cluster.awaitOnAll("all asks have ended", node -> Load.PENDING.get() == 0);
        return capacity;
    }

    private static long sum(Cluster cluster, int count) {
        long sum = 0;
        for (ClusterNode node : cluster.nodes()) {
            sum += node.<Long>call(member -> Load.COUNTS.get(count).get());
        }
        return sum;
    }

    /** Returns the sum of all counters, or a negative number if one does not answer. */
    private static long readTotal(Node node) {
        List<CompletableFuture<Long>> totals = IntStream.range(0, ENTITIES)
                .mapToObj(id -> node.entity(Counter.class, "counter-" + id)
                        .ask(new Counter.Get())
                        .toCompletableFuture()
                        .exceptionally(failure -> (long) Integer.MIN_VALUE))
                .toList();
        return totals.stream().mapToLong(CompletableFuture::join).sum();
    }

    /** Runs in each node's JVM. */
    static final class Load {
        static final int SENT_COUNT = 0;
        static final int ANSWERED_COUNT = 1;
        static final int UNKNOWN_COUNT = 2;
        static final List<AtomicLong> COUNTS = List.of(new AtomicLong(), new AtomicLong(), new AtomicLong());
        static final AtomicLong PENDING = new AtomicLong();
        static final AtomicBoolean IS_RUNNING = new AtomicBoolean();

        private static final int WAITING_CALLERS = 1024;

        private Load() {}

        static void startWaitingCallers(Node node) {
            start(node, () -> PENDING.get() < WAITING_CALLERS);
        }

        /** A sender that has been throttled makes up for it in a burst, as the clients of a real node would. */
        static void startAtRate(Node node, long perSecond) {
            long startNanos = System.nanoTime();
            long earlier = COUNTS.get(SENT_COUNT).get();
            start(
                    node,
                    () -> COUNTS.get(SENT_COUNT).get() - earlier < (System.nanoTime() - startNanos) / 1e9 * perSecond);
        }

        private static void start(Node node, BooleanSupplier isDue) {
            IS_RUNNING.set(true);
            Thread thread = new Thread(
                    () -> {
                        while (IS_RUNNING.get()) {
                            if (isDue.getAsBoolean()) {
                                add(node);
                            } else {
                                LockSupport.parkNanos(Duration.ofMillis(5).toNanos());
                            }
                        }
                    },
                    "muster-test-load");
            thread.setDaemon(true);
            thread.start();
        }

        private static void add(Node node) {
            PENDING.incrementAndGet();
            COUNTS.get(SENT_COUNT).incrementAndGet();
            node.entity(Counter.class, "counter-" + ThreadLocalRandom.current().nextInt(ENTITIES))
                    .ask(new Counter.Add(1))
                    .whenComplete((total, failure) -> {
                        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
                        if (!(cause instanceof EntityException known
                                && known.outcome() == RequestOutcome.NOT_APPLIED)) {
                            COUNTS.get(cause == null ? ANSWERED_COUNT : UNKNOWN_COUNT)
                                    .incrementAndGet();
                        }
                        PENDING.decrementAndGet();
                    });
        }
    }
}
