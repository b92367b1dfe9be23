package dev.muster.crdt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.Membership;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.Kill;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.stream.javadsl.Sink;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two nodes in one JVM over real connections. */
@Tag("real-time")
@Tag("extended")
class CrdtsTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Config CONFIG = ConfigFactory.parseString("""
                    pekko.actor.provider = cluster
                    pekko.loglevel = WARNING
                    pekko.stdout-loglevel = WARNING
                    pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
                    pekko.cluster.jmx.enabled = off
                    pekko.coordinated-shutdown.run-by-actor-system-terminate = off
                    pekko.coordinated-shutdown.exit-jvm = off
                    """).withFallback(ConfigFactory.load());

    private Node a;
    private Node b;

    private record Node(ActorSystem<Void> system, Membership membership, Crdts crdts) {
        static Node start() {
            ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "muster", CONFIG);
            Membership membership = Membership.start(system);
            return new Node(system, membership, Crdts.start(system, membership, CrdtSettings.local()));
        }

        Address address() {
            return Cluster.get(system).selfMember().address();
        }

        NodeId id() {
            return membership.self().node();
        }

        void join(Address seed) {
            Cluster.get(system).manager().tell(Join.create(seed));
        }
    }

    @BeforeEach
    void form_a_cluster_of_two() {
        a = Node.start();
        b = Node.start();
        a.join(a.address());
        b.join(a.address());
        await(
                "two members",
                () -> a.membership.members().size() == 2
                        && b.membership.members().size() == 2);
    }

    @AfterEach
    void terminate() throws Exception {
        for (Node node : Set.of(a, b)) {
            node.system.terminate();
            node.system.getWhenTerminated().toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    private static void await(String what, BooleanSupplier condition) {
        long deadline = System.nanoTime() + Duration.ofMinutes(2).toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime() - deadline).as(what).isNegative();
            LockSupport.parkNanos(5_000_000);
        }
    }

    @Test
    @Tag("slow")
    void requests_complete_while_user_callbacks_and_application_threads_block() {
        CountDownLatch end = new CountDownLatch(1);
        try {
            for (String dispatcher :
                    List.of("pekko.actor.default-dispatcher", "pekko.actor.default-blocking-io-dispatcher")) {
                Executor threads = a.system.dispatchers().lookup(DispatcherSelector.fromConfig(dispatcher));
                for (int task = 0; task < 100; task++) {
                    threads.execute(() -> awaitEnd(end));
                }
            }
            for (int task = 0; task < ForkJoinPool.getCommonPoolParallelism(); task++) {
                ForkJoinPool.commonPool().execute(() -> awaitEnd(end));
            }
            b.crdts.boundedCounters().get("stock").add(5);
            await("the stock", () -> a.crdts.boundedCounters().get("stock").value() == 5);
            // The callback is attached on another thread, which it blocks if the flush has already completed.
            a.crdts.counters().get("clicks").increment();
            CompletionStage<Void> flushed = a.crdts.flush(Level.ALL, TIMEOUT);
            CompletionStage<Void> blocked = CompletableFuture.supplyAsync(
                            () -> flushed.thenRun(() -> awaitEnd(end)), task -> new Thread(task).start())
                    .thenCompose(stage -> stage);

            CompletionStage<Boolean> taken =
                    a.crdts.boundedCounters().get("stock").take(5, TIMEOUT);

            assertThat(taken.toCompletableFuture()).succeedsWithin(TIMEOUT).isEqualTo(true);
            assertThat(blocked.toCompletableFuture()).isNotDone();
        } finally {
            end.countDown();
        }
    }

    private static void awaitEnd(CountDownLatch end) {
        try {
            end.await();
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    @Test
    void counters_sets_and_registers_converge_and_a_dead_nodes_sessions_vanish() {
        a.crdts.counters().get("clicks").add(3);
        b.crdts.counters().get("clicks").increment();
        a.crdts.sets().get("tags", Element.strings()).add("red");
        b.crdts.sets().get("tags", Element.strings()).add("blue");
        a.crdts.registers().get("title", Element.strings()).set("first");
        await(
                "counter",
                () -> a.crdts.counters().get("clicks").value() == 4
                        && b.crdts.counters().get("clicks").value() == 4);
        await(
                "set",
                () -> a.crdts.sets().get("tags", Element.strings()).size() == 2
                        && b.crdts.sets().get("tags", Element.strings()).size() == 2);
        await(
                "register",
                () -> b.crdts
                        .registers()
                        .get("title", Element.strings())
                        .value()
                        .filter("first"::equals)
                        .isPresent());
        assertThat(b.crdts.sets().get("tags", Element.strings()).values()).containsExactly("blue", "red");
        assertThat(a.crdts.metrics().malformedFrames()).isZero();
        b.crdts.registers().get("title", Element.strings()).set("second");
        b.crdts.flags().get("dark").enable();
        b.crdts.flags().disableWins("beta").enable();
        b.crdts.sets().removeWins("banned", Element.longs()).add(7L);
        b.crdts.registers().multi("owner", Element.strings()).set("bob");
        assertThat(b.crdts.flush(Level.ALL, TIMEOUT)).succeedsWithin(TIMEOUT);
        assertThat(a.crdts.flags().get("dark").isEnabled()).isTrue();
        assertThat(a.crdts.flags().disableWins("beta").isEnabled()).isTrue();
        assertThat(a.crdts.sets().removeWins("banned", Element.longs()).values())
                .containsExactly(7L);
        assertThat(a.crdts.registers().multi("owner", Element.strings()).values())
                .containsExactly("bob");
        assertThat(a.crdts.registers().get("title", Element.strings()).read(Level.ALL, TIMEOUT))
                .succeedsWithin(TIMEOUT)
                .isEqualTo(Optional.of("second"));
        BoundedCounterHandle stock = a.crdts.boundedCounters().get("stock");
        stock.add(3);
        MapHandle user = a.crdts.maps().get("user:7");
        user.counters().get("visits").add(2);
        assertThat(a.crdts.flush(Level.ALL, TIMEOUT)).succeedsWithin(TIMEOUT);
        assertThat(b.crdts.maps().get("user:7").fields()).containsExactly("visits");
        BoundedCounterHandle there = b.crdts.boundedCounters().get("stock");
        assertThat(there.take(2, TIMEOUT)).succeedsWithin(TIMEOUT).isEqualTo(true);
        assertThat(there.take(2, TIMEOUT)).succeedsWithin(TIMEOUT).isEqualTo(false);
        CounterHandle visits = b.crdts.counters().get("visits");
        visits.add(2);
        SessionToken token = SessionToken.parse(visits.token().toString());
        assertThat(a.crdts.counters().get("visits").read(token, TIMEOUT))
                .succeedsWithin(TIMEOUT)
                .isEqualTo(2L);
        assertThat(a.crdts.flush(Level.atLeast(3), TIMEOUT))
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withCauseInstanceOf(LevelNotReached.class)
                .withMessageContaining("requires 3 members");

        ConcurrentLinkedQueue<Presence.Change> left = new ConcurrentLinkedQueue<>();
        Presence room = a.crdts.presence("room");
        room.join("ann", Map.of());
        ConcurrentLinkedQueue<String> joined = new ConcurrentLinkedQueue<>();
        room.subscribe(diff -> {
            diff.joined().forEach(change -> joined.add(change.entry().key()));
            left.addAll(diff.left());
        });
        b.crdts.presence("room").join("bob", Map.of());
        await(
                "presence",
                () -> room.list().size() == 2 && b.crdts.presence("room").list().size() == 2);

        await("the listener knows bob", () -> joined.contains("bob"));
        Address dead = b.address();
        b.system.terminate();
        Cluster.get(a.system).manager().tell(new Down(dead));

        await("bob has gone", () -> room.list().size() == 1);
        await("the diff", () -> !left.isEmpty());
        assertThat(room.list().get(0).key()).isEqualTo("ann");
        assertThat(left.element().cause()).isEqualTo(Presence.Cause.NODE_GONE);
        assertThat(left.element().entry().node()).isEqualTo(b.id());
        assertThat(a.crdts.counters().get("clicks").value()).isEqualTo(4);
    }

    @Test
    void flushes_fail_at_once_on_a_downed_node() {
        a.crdts.close();
        b.crdts.counters().get("clicks").increment();
        CompletionStage<Void> waiting = b.crdts.flush(Level.ALL, Duration.ofDays(1));

        Cluster.get(b.system).manager().tell(new Down(b.address()));

        assertThat(waiting)
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withCauseInstanceOf(IllegalStateException.class)
                .withMessageContaining("downed; restart its process");
        assertThat(b.crdts.flush(Level.ALL, Duration.ofDays(1))).isCompletedExceptionally();
    }

    @Test
    void a_timeout_over_100_days_is_rejected_immediately_and_changes_nothing() {
        Duration tooLong = Duration.ofMillis(Long.MAX_VALUE);
        Presence room = a.crdts.presence("room");
        BoundedCounterHandle stock = a.crdts.boundedCounters().get("stock");

        for (ThrowingCallable call : List.<ThrowingCallable>of(
                () -> a.crdts.flush(Level.ALL, tooLong),
                () -> a.crdts.catchUp(SessionToken.NONE, tooLong),
                () -> a.crdts.counters().get("clicks").read(Level.ALL, tooLong),
                () -> stock.take(1, tooLong),
                () -> room.join("ann", Map.of(), tooLong),
                () -> room.subscribe(tooLong, diff -> {}))) {
            assertThatThrownBy(call)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("must be positive and at most 100 days, was PT");
        }

        assertThat(room.list()).isEmpty();
        assertThat(a.crdts.flush(Level.ALL, Duration.ofDays(100))).succeedsWithin(TIMEOUT);
    }

    @Test
    @Tag("slow")
    void a_node_terminates_when_its_replicator_fails() {
        a.system.classicSystem().actorSelection("/system/muster-crdt").tell(Kill.getInstance(), ActorRef.noSender());

        assertThat(a.system.getWhenTerminated()).succeedsWithin(TIMEOUT);
    }

    @Test
    @Tag("slow")
    void a_large_set_replicates_within_the_frame_limit_and_closing_a_node_ends_its_sessions() {
        SetHandle<String> large = a.crdts.sets().get("large", Element.strings());
        for (int i = 0; i < 20; i++) {
            large.add(i + "x".repeat(60_000));
        }
        b.crdts.presence("room").join("bob", Map.of());
        await("the set", () -> b.crdts.sets().get("large", Element.strings()).size() == 20);
        await("bob", () -> a.crdts.presence("room").list().size() == 1);
        assertThat(b.crdts.metrics().malformedFrames()).isZero();

        CompletionStage<Done> changes =
                b.crdts.sets().get("large", Element.strings()).changes().runWith(Sink.ignore(), b.system);

        b.crdts.close();

        assertThat(changes).succeedsWithin(TIMEOUT);
        await("bob has left", () -> a.crdts.presence("room").list().isEmpty());
        assertThat(a.membership.members()).hasSize(2);
    }
}
