package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes that stop finish or pass on the tells that they have accepted, and those that these cause. */
@Tag("real-time")
@Tag("extended")
class StopFinishesWorkTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int TELLS = 100;

    private final Queue<Integer> arrived = new ConcurrentLinkedQueue<>();
    private final List<Node> nodes = new ArrayList<>();
    private final AtomicInteger openPipes = new AtomicInteger();
    private final CompletableFuture<Void> loaded = new CompletableFuture<>();
    private String budget = "10 m";

    /** Passes a number on to another entity, alternately from the handler and from {@code onPassivate}. */
    final class Runner extends Entity<Runner> {
        record Carry(int number, int legsLeft) implements Request<Runner, Void> {}

        record Report(int number) implements Request<Runner, Void> {}

        record Linger(int awaits) implements Request<Runner, Void> {}

        record Work() implements Request<Runner, Void> {}

        record Poll() implements Request<Runner, Void> {}

        record Polled() implements Request<Runner, Void> {}

        record Fetch(int count) implements Request<Runner, Void> {}

        record Load(int number) implements Request<Runner, Void> {}

        record Bounce() implements Request<Runner, Void> {}

        record Consult(String other) implements Request<Runner, Void> {}

        record Consulted() implements Request<Runner, Void> {}

        record Ping() implements Request<Runner, Void> {}

        private final List<Carry> kept = new ArrayList<>();
        private final List<Report> reports = new ArrayList<>();
        private int lingeringAwaits;

        Runner() {
            on(Linger.class, linger -> {
                lingeringAwaits = linger.awaits();
                return done();
            });
            on(Work.class, work -> {
                LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
                return done();
            });
            on(Carry.class, carry -> {
                if (carry.legsLeft() == 0) {
                    arrived.add(carry.number());
                } else if (carry.legsLeft() % 2 == 0) {
                    passOn(carry);
                } else {
                    kept.add(carry);
                }
                return done();
            });
            on(Report.class, report -> {
                reports.add(report);
                return done();
            });
            on(Poll.class, poll -> {
                pipe(after(100, new Polled()), polled -> polled);
                return done();
            });
            on(Polled.class, polled -> {
                self().tell(new Poll());
                return done();
            });
            on(Fetch.class, fetch -> {
                numbersBelow(fetch.count())
                        .forEach(number -> pipe(after(60L * number, new Carry(number, 0)), carry -> carry));
                return done();
            });
            on(Consult.class, consult -> {
                openPipes.incrementAndGet();
                EntityRef<Runner> other = entity(Runner.class, consult.other());
                pipe(
                        after(500, new Ping()).thenCompose(other::ask),
                        reply -> new Consulted(),
                        failure -> new Consulted());
                return done();
            });
            on(Consulted.class, consulted -> {
                openPipes.decrementAndGet();
                return done();
            });
            on(Load.class, load -> {
                pipe(
                        load.number() == 0 ? new CompletableFuture<Void>() : loaded,
                        value -> new Carry(load.number(), 0),
                        failure -> new Carry(
                                ((EntityException) failure).outcome() == RequestOutcome.UNKNOWN ? -1 : -2, 0));
                return done();
            });
            on(Ping.class, ping -> done());
            on(Bounce.class, bounce -> {
                entity(Runner.class, id().equals("ping") ? "pong" : "ping").tell(bounce);
                return done();
            });
        }

        @Override
        protected void onPassivate() {
            kept.forEach(this::passOn);
            for (int number = 0; number < lingeringAwaits; number++) {
                entity(Runner.class, "helper " + number).await(new Work());
                arrived.add(number);
            }
            reports.forEach(report -> entity(Runner.class, "coach of " + id()).await(new Carry(report.number(), 0)));
        }

        private void passOn(Carry carry) {
            entity(Runner.class, id() + "+").tell(new Carry(carry.number(), carry.legsLeft() - 1));
        }
    }

    @AfterEach
    void closeNodes() {
        closeTogether(nodes);
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "3, 2", "3, 3"})
    void chains_of_tells_end_although_nodes_stop_together(int size, int together) {
        IntStream.range(0, size).forEach(index -> start());
        tellChains();

        closeTogether(nodes.subList(0, together));
        closeTogether(nodes);

        assertThat(arrived).containsExactlyInAnyOrderElementsOf(numbersBelow(TELLS));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void each_tell_during_a_stop_either_runs_or_throws(int size) {
        IntStream.range(0, size).forEach(index -> start());
        EntityRef<Runner> runner = nodes.get(0).entity(Runner.class, "last");
        AtomicInteger accepted = new AtomicInteger();
        CompletableFuture<Void> listener = inThread(() -> {
            while (true) {
                runner.tell(new Runner.Carry(accepted.get(), 0));
                accepted.incrementAndGet();
                LockSupport.parkNanos(1_000_000);
            }
        });
        await().atMost(PATIENCE).until(() -> !arrived.isEmpty());

        nodes.forEach(Node::close);

        assertThat(listener).failsWithin(PATIENCE).withThrowableThat().withCauseInstanceOf(NotOwner.class);
        assertThat(List.copyOf(arrived)).isEqualTo(numbersBelow(accepted.get()));
    }

    @Test
    @Tag("slow")
    void entities_that_tell_each_other_forever_neither_prevent_the_stop_nor_cost_other_tells() {
        budget = "30 s";
        start();
        nodes.get(0).entity(Runner.class, "ping").await(new Runner.Bounce());
        tellChains();

        closeTogether(nodes);

        assertThat(arrived).containsExactlyInAnyOrderElementsOf(numbersBelow(TELLS));
    }

    @Test
    void entities_that_await_another_in_on_passivate_are_answered_in_a_full_stop() {
        start();
        start();
        numbersBelow(TELLS)
                .forEach(number ->
                        nodes.get(0).entity(Runner.class, "r" + number).await(new Runner.Report(number)));

        closeTogether(nodes);

        assertThat(arrived).containsExactlyInAnyOrderElementsOf(numbersBelow(TELLS));
    }

    @Test
    void the_last_hosts_answer_each_other_during_a_long_stop_while_a_call_only_member_keeps_sending() {
        int awaits = 200;
        start();
        start();
        List<Node> hosts = List.copyOf(nodes);
        start(builder().calls(Runner.class, Runner::new));
        Node caller = nodes.get(2);
        numbersBelow(4)
                .forEach(number -> caller.entity(Runner.class, "r" + number).await(new Runner.Linger(awaits)));

        CompletableFuture<Void> left = inThread(() -> closeTogether(hosts));
        for (int number = 0; !left.isDone(); number++) {
            CompletionStage<Void> unused =
                    caller.entity(Runner.class, "visitor " + number % 20).ask(new Runner.Ping());
            LockSupport.parkNanos(5_000_000);
        }

        left.join();
        assertThat(arrived).hasSize(4 * awaits);
    }

    @Test
    void pipes_that_keep_ending_are_awaited_but_a_polling_loop_is_not() {
        start();
        nodes.get(0).entity(Runner.class, "poller").await(new Runner.Poll());
        nodes.get(0).entity(Runner.class, "fetcher").await(new Runner.Fetch(TELLS));

        closeTogether(nodes);

        assertThat(arrived).containsExactlyInAnyOrderElementsOf(numbersBelow(TELLS));
    }

    @Test
    void nodes_that_leave_together_finish_the_asks_that_their_entities_pipe_to_each_other() {
        IntStream.range(0, 3).forEach(index -> start());
        Random random = new Random(1);
        Runnable consult = () -> nodes.get(0)
                .entity(Runner.class, "r" + random.nextInt(TELLS))
                .tell(new Runner.Consult("r" + random.nextInt(TELLS)));
        numbersBelow(TELLS)
                .forEach(number ->
                        nodes.get(0).entity(Runner.class, "r" + number).await(new Runner.Ping()));

        CompletableFuture<Void> left = inThread(() -> closeTogether(nodes.subList(1, 3)));
        while (!left.isDone()) {
            consult.run();
            LockSupport.parkNanos(2_000_000);
        }
        left.join();
        nodes.get(0).close();

        assertThat(openPipes).hasValue(0);
    }

    @Test
    void a_leaving_node_sends_the_results_of_pipes_after_their_entities_and_fails_one_that_never_ends() {
        start();
        numbersBelow(10)
                .forEach(number ->
                        nodes.get(0).entity(Runner.class, "r" + number).await(new Runner.Load(number)));
        start();

        CompletableFuture<Void> left = inThread(nodes.get(0)::close);
        await().atMost(PATIENCE).until(() -> isRefusingTells(nodes.get(0)));
        loaded.complete(null);

        assertThat(left).succeedsWithin(PATIENCE);
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(arrived).containsExactlyInAnyOrder(-1, 1, 2, 3, 4, 5, 6, 7, 8, 9));
    }

    /** A leaving node begins to refuse them when it has handed off its shards. */
    private static boolean isRefusingTells(Node node) {
        try {
            node.entity(Runner.class, "probe").tell(new Runner.Ping());
            return false;
        } catch (NotOwner refused) {
            return true;
        }
    }

    @Test
    void the_last_node_fails_a_pipe_that_never_ends() {
        start();
        nodes.get(0).entity(Runner.class, "r").await(new Runner.Load(0));

        closeTogether(nodes);

        assertThat(arrived).containsExactly(-1);
    }

    private static <T> CompletableFuture<T> after(long millis, T value) {
        return new CompletableFuture<T>().completeOnTimeout(value, millis, TimeUnit.MILLISECONDS);
    }

    private void tellChains() {
        for (int number = 0; number < TELLS; number++) {
            nodes.get(number % nodes.size()).entity(Runner.class, "r" + number).tell(new Runner.Carry(number, 6));
        }
    }

    private void start() {
        start(builder().entity(Runner.class, Runner::new));
    }

    private Node.Builder builder() {
        return Node.named("relay")
                .profile(Profile.LAN)
                .host("127.0.0.1")
                .port(0)
                .shards(16)
                .settings(Map.of("pekko.coordinated-shutdown.phases.muster-leave.timeout", budget));
    }

    private void start(Node.Builder builder) {
        nodes.add((nodes.isEmpty()
                        ? builder
                        : builder.seeds(nodes.get(0).self().node().address()))
                .start());
    }

    private static void closeTogether(List<Node> leavers) {
        assertThat(leavers.stream().map(node -> inThread(node::close)).toList())
                .allSatisfy(closed -> assertThat(closed).succeedsWithin(PATIENCE));
    }

    private static CompletableFuture<Void> inThread(Runnable work) {
        return CompletableFuture.runAsync(work, task -> new Thread(task).start());
    }

    private static List<Integer> numbersBelow(int count) {
        return IntStream.range(0, count).boxed().toList();
    }
}
