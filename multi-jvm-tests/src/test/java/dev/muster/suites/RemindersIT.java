package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.EventOffset;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that reminders fire exactly once and never early, even if nodes are killed while they are due. */
@ClusterTest(nodes = 3, entities = Sleeper.class)
class RemindersIT {
    private static final int AT_ONCE = 500;
    private static final Duration PATIENCE = Cluster.PATIENCE.multipliedBy(3);

    @Test
    @Tag("slow")
    void reminders_fire_even_if_their_node_crashes(Cluster cluster) {
        requireReminders(cluster, 300, 8_000);
    }

    @Test
    @Tag("chaos")
    @ClusterTest(nodes = 3, entities = Sleeper.class, jvmFlags = "-Xmx1500m") // One node may host all the entities.
    void a_hundred_thousand_reminders_fire_within_a_minute(Cluster cluster) {
        requireReminders(cluster, 100_000, 60_000);
    }

    private static void requireReminders(Cluster cluster, int count, long withinMillis) {
        cluster.awaitAllUp();
        ClusterNode client = cluster.node("n1");
        // First set reminders for tomorrow to measure how long setting all of them takes. The second pass must replace
        // them.
        long beginMillis = System.currentTimeMillis();
        sleep(client, count, beginMillis + TimeUnit.DAYS.toMillis(1), withinMillis);
        long firstDueMillis = 2 * System.currentTimeMillis() - beginMillis;
        sleep(client, count, firstDueMillis, withinMillis);

        List<Long> kills = new ArrayList<>();
        for (ClusterNode owner : cluster.nodes("n2", "n3")) {
            long killMillis = firstDueMillis + (kills.size() + 1) * withinMillis / 4;
            cluster.await("reminders are due", PATIENCE, () -> System.currentTimeMillis() >= killMillis);
            kills.add(System.currentTimeMillis() - firstDueMillis);
            owner.kill();
            owner.restart();
            cluster.awaitAllUp();
        }
        client.call(node -> awaitEvents(node, count), PATIENCE);

        List<List<Long>> woken = client.call(
                node -> askAll(count, number -> sleeper(node, number).ask(new Sleeper.Late(), Cluster.PATIENCE)),
                PATIENCE);
        assertThat(IntStream.range(0, count).filter(number -> woken.get(number).size() != 1))
                .as("those that were not woken exactly once")
                .isEmpty();
        List<Long> late = woken.stream().map(once -> once.get(0)).sorted().toList();
        System.out.println("reminders: " + count + " due within " + withinMillis + " ms, kills after " + kills
                + " ms of that; late by " + late.get(count / 2) + " ms (half), " + late.get(count * 99 / 100)
                + " ms (99 %), " + late.get(count - 1) + " ms (all)");
        assertThat(late.get(0)).as("the least lateness").isNotNegative();
    }

    /** Sets reminders spread evenly over {@code withinMillis}. */
    private static void sleep(ClusterNode client, int count, long fromMillis, long withinMillis) {
        client.call(
                node -> askAll(
                                count,
                                number -> sleeper(node, number)
                                        .once("from " + fromMillis)
                                        .ask(
                                                new Sleeper.Sleep(fromMillis + number * withinMillis / count),
                                                Cluster.PATIENCE))
                        .size(),
                PATIENCE);
    }

    /** Reads the event log, because a request would activate the entity and its shard. */
    private static int awaitEvents(Node node, int count) {
        return node.eventsOf(Sleeper.class)
                .after(EventOffset.START)
                .take(count)
                .runWith(Sink.fold(0, (seen, event) -> seen + 1), node.system())
                .toCompletableFuture()
                .join();
    }

    private static EntityRef<Sleeper> sleeper(Node node, int number) {
        return node.entity(Sleeper.class, "s" + number);
    }

    private static <R> List<R> askAll(int count, IntFunction<CompletionStage<R>> ask) {
        List<R> answers = new ArrayList<>();
        for (int from = 0; from < count; from += AT_ONCE) {
            List<CompletableFuture<R>> asked = IntStream.range(from, Math.min(count, from + AT_ONCE))
                    .mapToObj(number -> ask.apply(number).toCompletableFuture())
                    .toList();
            asked.forEach(answer -> answers.add(answer.join()));
        }
        return answers;
    }
}
