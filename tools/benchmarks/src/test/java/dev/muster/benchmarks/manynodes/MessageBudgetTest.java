package dev.muster.benchmarks.manynodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import dev.muster.benchmarks.measure.BuildVariant;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Holds the messages of a cluster of twelve real nodes to a budget for each kind. Lower a budget after an improvement,
 * and raise one only with a reason in the commit message.
 *
 * <p>Leases, probes and heartbeats flow all the time, so each budget has a fixed part and a part for each second that
 * the step has taken. A slow machine therefore fails the test only if its delays cause messages.
 */
@Tag("extended")
@Tag("real-time")
class MessageBudgetTest {
    private static final int NODES = 12;
    private static final int RATE = 20;

    /** In the order of {@link MessageKind}: leases, SWIM, gossip, shards, streams, replication and other. */
    private static final List<Integer> PER_SECOND = List.of(90, 110, 55, 25, 0, 25, 60);

    private static final Map<String, List<Integer>> BUDGETS = Map.of(
            "join", List.of(300, 400, 200, 1100, 1600, 250, 350),
            "leave", List.of(100, 200, 300, 900, 1600, 250, 200),
            "kill", List.of(500, 500, 400, 1700, 1600, 600, 400),
            "write", List.of(0, 0, 0, 700, 2000, 1400, 100));

    private final Map<String, Step> steps = new LinkedHashMap<>();

    private record Step(MessageCounts messages, double seconds) {}

    private interface Action {
        void run() throws IOException, InterruptedException;
    }

    @Test
    void a_join_a_write_a_leave_and_a_kill_stay_within_their_budgets(@TempDir Path directory) throws Exception {
        Duration unused = Duration.ZERO;
        RunSettings settings = new RunSettings(true, 512, RATE, Duration.ofMinutes(2), unused, unused, unused, 0);
        try (HostedCluster cluster = new HostedCluster(BuildVariant.ofThisCheckout("muster"), settings, directory)) {
            cluster.launchJvm();
            cluster.launchJvm();
            cluster.growTo(NODES - 1, started -> {});
            cluster.awaitAnswers();

            measure("join", cluster, () -> cluster.start(1));
            write(cluster); // Opens the connections.
            measure("write", cluster, () -> write(cluster));
            measure("leave", cluster, () -> cluster.shrinkTo(NODES - 1));
            measure("kill", cluster, cluster::killSecondJvm);

            assertThat(cluster.audit().getInt("wrong")).isZero();
            assertThat(cluster.takeHealth().exits()).isZero();
        }

        assertSoftly(softly -> steps.forEach((name, step) -> {
            for (int index = 0; index < PER_SECOND.size(); index++) {
                MessageKind kind = List.of(MessageKind.values()).get(index);
                long allowed = BUDGETS.get(name).get(index) + Math.round(step.seconds() * PER_SECOND.get(index));
                softly.assertThat(step.messages().of(kind))
                        .as("%s messages of a %s", kind.label(), name)
                        .isBetween(kind == MessageKind.LEASES ? 1 : 0L, allowed);
            }
        }));
    }

    /** Makes a hundred keyed asks and a hundred replicated writes. */
    private static void write(HostedCluster cluster) throws IOException, InterruptedException {
        cluster.write(100, RATE);
        cluster.awaitConvergence();
    }

    /** The step includes one ask of each entity, which has to find the shards that have moved. */
    private void measure(String name, HostedCluster cluster, Action action) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        MessageCounts earlier = cluster.countMessages();
        action.run();
        cluster.awaitSettled();
        cluster.awaitAnswers();
        Step step = new Step(cluster.countMessages().minus(earlier), (System.nanoTime() - startNanos) / 1e9);
        System.out.printf(
                "%s in %.1f s: %s; %s%n", name, step.seconds(), step.messages().describeKinds(), step.messages());
        steps.put(name, step);
    }
}
