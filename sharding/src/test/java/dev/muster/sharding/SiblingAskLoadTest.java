package dev.muster.sharding;

import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.sharding.cluster.placement.ShardId;
import dev.muster.sharding.cluster.routing.ControlMessage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Entities await their siblings without a pause, while shards are rebalanced or a hand-off is abandoned. */
@Tag("real-time")
@Tag("slow")
class SiblingAskLoadTest {
    private static final int SHARDS = 8;

    private final List<ActorTestKit> kits = new ArrayList<>();
    private final Queue<String> faults = new ConcurrentLinkedQueue<>();
    private final Map<String, Integer> nodeByEntity = new ConcurrentHashMap<>();
    private final Map<String, AtomicInteger> nextByEntity = new ConcurrentHashMap<>();
    private final AtomicInteger steps = new AtomicInteger();

    private volatile boolean isOver;
    private volatile boolean awaits = true;
    private List<String> roles = List.of("muster:hosts:Device");

    @TempDir
    private Path snapshots;

    static final class Device extends Entity<Device> {
        record Step(int number, boolean repeats) implements Request<Device, Integer> {}

        record Note(int number) implements Request<Device, Integer> {}

        record Ping() implements Request<Device, Integer> {}

        private final SiblingAskLoadTest test;
        private final int node;

        Device(SiblingAskLoadTest test, int node) {
            this.test = test;
            this.node = node;
            on(Step.class, step -> {
                test.check(id(), step.number());
                LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
                EntityRef<Device> child = sibling("child");
                Note first = new Note(3 * step.number());
                if (test.awaits) {
                    child.await(first);
                } else {
                    child.tell(first);
                }
                child.tell(new Note(3 * step.number() + 1));
                ignore(child.ask(new Note(3 * step.number() + 2)));
                test.steps.incrementAndGet();
                if (step.repeats() && !test.isOver) {
                    pipeBlocking(() -> new Step(step.number() + 1, true));
                }
                return reply(0);
            });
            on(Note.class, note -> {
                test.check(id(), note.number());
                return reply(
                        test.awaits && note.number() % 2 == 0 ? sibling("leaf").await(new Ping()) : 0);
            });
            on(Ping.class, ping -> reply(0));
        }

        private EntityRef<Device> sibling(String role) {
            return entity(Device.class, idIn(ShardId.of(id(), SHARDS).number(), role));
        }

        private static void ignore(CompletionStage<Integer> unusedReply) {}

        @Override
        protected void onActivate() {
            if (test.nodeByEntity.put(id(), node) != null) {
                test.faults.add(id() + " is active twice");
            }
        }

        @Override
        protected void onPassivate() {
            test.nodeByEntity.remove(id());
        }
    }

    @AfterEach
    void stop() {
        isOver = true;
        kits.forEach(ActorTestKit::shutdownTestKit);
    }

    @Test
    void nothing_is_lost_repeated_or_reordered_while_nodes_join_and_leave() throws InterruptedException {
        runWhileNodesJoin(true);
    }

    /** A plain Pekko application that calls {@code Sharding.start} has no such roles. */
    @Test
    void tells_stay_in_order_when_nodes_without_type_roles_join() throws InterruptedException {
        roles = List.of();
        awaits = false;

        runWhileNodesJoin(false);
    }

    private void runWhileNodesJoin(boolean leave) throws InterruptedException {
        Sharding first = join();
        List<Thread> callers = IntStream.range(0, SHARDS)
                .mapToObj(shard -> new Thread(() -> call(first.entity(Device.class, idIn(shard, "parent")))))
                .toList();
        callers.forEach(Thread::start);

        for (int round = 0; round < 2; round++) {
            awaitSteps(200);
            Sharding joined = join();
            patiently().until(() -> joined.localShards().values().stream().anyMatch(count -> count > 0));
            awaitSteps(1600);
            if (leave && round > 0) {
                CoordinatedShutdown.get(kits.get(round).system())
                        .runAll(CoordinatedShutdown.unknownReason())
                        .toCompletableFuture()
                        .join();
            }
        }
        awaitSteps(200);
        isOver = true;
        for (Thread caller : callers) {
            caller.join();
        }

        requireConsistent();
    }

    @Test
    void an_abandoned_hand_off_keeps_the_order() {
        Sharding only = join();
        only.entity(Device.class, idIn(0, "parent")).tell(new Device.Step(0, true));
        awaitSteps(20);

        try (CapturedLog log = new CapturedLog()) {
            Adapter.toClassic(kits.get(0).system())
                    .actorSelection("/system/muster-sharding")
                    .tell(
                            new ControlMessage.PrepareHandOff("Device", List.of(0), 1),
                            Adapter.toClassic(kits.get(0).createTestProbe().ref()));
            patiently().until(() -> only.shards(Device.class).stream().anyMatch(this::isMoving));
            patiently().until(() -> only.shards(Device.class).stream().noneMatch(this::isMoving));
            assertThat(log.containing("failed")).isEmpty();
        }
        awaitSteps(100);
        isOver = true;

        requireConsistent();
    }

    private boolean isMoving(ShardView view) {
        return view.handingOff() != null;
    }

    private void requireConsistent() {
        assertThat(faults).isEmpty();
        patiently()
                .untilAsserted(() -> assertThat(nextByEntity.values().stream()
                                .mapToInt(AtomicInteger::get)
                                .sum())
                        .isEqualTo(4 * steps.get()));
        kits.forEach(kit -> patiently()
                .untilAsserted(() ->
                        assertThat(MemoryBudget.of(kit.system()).usedBytes()).isZero()));
    }

    private void call(EntityRef<Device> parent) {
        Semaphore window = new Semaphore(10);
        for (int number = 0; !isOver; number++) {
            window.acquireUninterruptibly();
            CompletionStage<Integer> unused = parent.ask(new Device.Step(number, false), Duration.ofSeconds(20))
                    .whenComplete((reply, failure) -> {
                        if (failure != null) {
                            faults.add(failure.toString());
                        }
                        window.release();
                    });
        }
        window.acquireUninterruptibly(10);
    }

    private void check(String id, int number) {
        int expected =
                nextByEntity.computeIfAbsent(id, first -> new AtomicInteger()).getAndSet(number + 1);
        if (expected != number) {
            faults.add(id + " got " + number + " instead of " + expected);
        }
    }

    private void awaitSteps(int count) {
        int target = steps.get() + count;
        patiently().until(() -> steps.get() >= target);
    }

    private static String idIn(int shard, String role) {
        return IntStream.iterate(0, number -> number + 1)
                .mapToObj(number -> role + number)
                .filter(id -> ShardId.of(id, SHARDS).number() == shard)
                .findFirst()
                .orElseThrow();
    }

    private Sharding join() {
        int node = kits.size();
        ActorTestKit kit = TestNode.create(
                snapshots, Map.of("pekko.cluster.sharding.rebalance-interval", "500ms", "pekko.cluster.roles", roles));
        kits.add(kit);
        Sharding sharding = Sharding.start(
                kit.system(),
                List.of(new EntityType<>(Device.class, () -> new Device(this, node), EntitySettings.defaults())),
                ShardingSettings.defaults().withShards(SHARDS));
        Cluster cluster = Cluster.get(kit.system());
        cluster.manager()
                .tell(Join.create(Cluster.get(kits.get(0).system()).selfMember().address()));
        patiently().until(() -> cluster.selfMember().status().equals(MemberStatus.up()));
        return sharding;
    }
}
