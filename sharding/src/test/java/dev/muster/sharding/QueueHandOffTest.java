package dev.muster.sharding;

import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.memory.MemoryBudget;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node stops while one of its entities has far more requests queued than it can handle in time. */
@Tag("real-time")
@Tag("extended")
class QueueHandOffTest {
    private static final int REQUESTS = 900;

    private final List<ActorTestKit> kits = new ArrayList<>();
    private String leaveBudget = "50s";
    private final Map<String, List<Integer>> numbersBySender = new ConcurrentHashMap<>();

    @TempDir
    private Path snapshots;

    static final class Tape extends Entity<Tape> {
        record Put(String sender, int number, String padding) implements Request<Tape, Integer> {}

        Tape(Map<String, List<Integer>> numbersBySender, Duration work) {
            on(Put.class, put -> {
                LockSupport.parkNanos(work.toNanos());
                numbersBySender
                        .computeIfAbsent(put.sender(), key -> new CopyOnWriteArrayList<>())
                        .add(put.number());
                return reply(put.number());
            });
        }
    }

    @AfterEach
    void stop() {
        kits.forEach(ActorTestKit::shutdownTestKit);
    }

    @Test
    void queued_tells_and_asks_reach_the_next_owner_once_and_in_order() {
        EntityRef<Tape> local = join(Duration.ofMillis(100));
        local.await(new Tape.Put("setup", 0, ""));
        EntityRef<Tape> remote = join(Duration.ZERO);
        remote.await(new Tape.Put("setup", 1, ""));
        Map<Integer, CompletableFuture<Integer>> asks = new HashMap<>();
        for (int number = 0; number < REQUESTS; number++) {
            local.tell(new Tape.Put("leaving", number, ""));
            String padding = "x".repeat(number % 100 == 50 ? 100_000 : 0); // These travel in chunks.
            if (number % 3 == 0) {
                asks.put(
                        number,
                        remote.ask(new Tape.Put("staying", number, padding)).toCompletableFuture());
            } else {
                remote.tell(new Tape.Put("staying", number, padding));
            }
        }

        CompletableFuture<?> stopped = shutDown(kits.get(0));
        int sent = REQUESTS;
        while (!stopped.isDone()) { // These must not overtake the queued ones.
            remote.tell(new Tape.Put("staying", sent++, ""));
            LockSupport.parkNanos(Duration.ofMillis(5).toNanos());
        }

        remote.await(new Tape.Put("setup", 2, ""));
        assertThat(numbersBySender.get("staying")).isEqualTo(numbersBelow(sent));
        assertThat(numbersBySender.get("leaving")).isEqualTo(numbersBelow(REQUESTS));
        asks.forEach((number, reply) -> assertThat(reply.join()).isEqualTo(number));
        patiently().until(() -> MemoryBudget.of(kits.get(1).system()).usedBytes() == 0);
    }

    @Test
    @Tag("slow")
    void nodes_that_stop_together_handle_their_queues_themselves() {
        EntityRef<Tape> local = join(Duration.ofMillis(100));
        local.await(new Tape.Put("setup", 0, ""));
        EntityRef<Tape> remote = join(Duration.ofMillis(100));
        IntStream.range(0, 20).forEach(number -> local.tell(new Tape.Put("local", number, "")));
        remote.await(new Tape.Put("setup", 1, ""));
        IntStream.range(20, 40).forEach(number -> local.tell(new Tape.Put("local", number, "")));
        IntStream.range(0, 20).forEach(number -> remote.tell(new Tape.Put("remote", number, "")));

        CompletableFuture.allOf(shutDown(kits.get(0)), shutDown(kits.get(1))).join();

        assertThat(numbersBySender.get("local")).isEqualTo(numbersBelow(40));
        assertThat(numbersBySender.get("remote")).isEqualTo(numbersBelow(20));
    }

    @Test
    @Tag("slow")
    void the_last_node_logs_how_many_tells_it_drops() {
        leaveBudget = "3s";
        EntityRef<Tape> local = join(Duration.ofMillis(100));
        local.await(new Tape.Put("setup", 0, ""));
        IntStream.range(0, REQUESTS).forEach(number -> local.tell(new Tape.Put("local", number, "")));

        try (CapturedLog log = new CapturedLog()) {
            shutDown(kits.get(0)).join();

            patiently()
                    .untilAsserted(() -> assertThat(log.containing("Dropped ["
                                    + (REQUESTS - numbersBySender.get("local").size()) + "] queued messages"))
                            .hasSize(1));
        }
    }

    private static CompletableFuture<?> shutDown(ActorTestKit kit) {
        return CoordinatedShutdown.get(kit.system())
                .runAll(CoordinatedShutdown.unknownReason())
                .toCompletableFuture();
    }

    private static List<Integer> numbersBelow(int count) {
        return IntStream.range(0, count).boxed().toList();
    }

    /** Starts a node and returns its reference to the entity. The only shard stays on the first node. */
    private EntityRef<Tape> join(Duration work) {
        ActorTestKit kit = TestNode.create(
                snapshots,
                Map.of(
                        "pekko.cluster.sharding.rebalance-interval",
                        "1h",
                        "pekko.coordinated-shutdown.phases.before-cluster-shutdown.timeout",
                        leaveBudget));
        kits.add(kit);
        Sharding sharding = Sharding.start(
                kit.system(),
                List.of(new EntityType<>(Tape.class, () -> new Tape(numbersBySender, work), TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(1));
        Cluster cluster = Cluster.get(kit.system());
        cluster.manager()
                .tell(Join.create(Cluster.get(kits.get(0).system()).selfMember().address()));
        patiently().until(() -> cluster.selfMember().status().equals(MemberStatus.up()));
        return sharding.entity(Tape.class, "tape");
    }
}
