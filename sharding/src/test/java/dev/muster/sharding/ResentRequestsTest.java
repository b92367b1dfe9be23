package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.testkit.simulation.VirtualScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The copies that {@code once} and an outbox resend never repeat the work of the first one. */
@SuppressWarnings("FutureReturnValueIgnored") // Some requests only set the scene.
@Tag("extended")
class ResentRequestsTest {
    private static final Duration SLOW = Duration.ofSeconds(20);

    private final Doubles doubles = new Doubles();
    private final ClusterKit app = ClusterKit.of(
            ClusterKit.application()
                    .entity(
                            Till.class,
                            () -> new Till(doubles),
                            EntitySettings.defaults().withCapacity(1))
                    .entity(Bid.class, Bid::new),
            1);
    private final EntityRef<Till> till = app.entity(Till.class, "t");

    private static final class Doubles {
        final CompletableFuture<Boolean> bank = new CompletableFuture<>();
        Runnable block = () -> {};
        Runnable afterReply = () -> {};
        int runs;
        boolean rejectsOnPassivation;
    }

    enum Ending {
        READ,
        WRITE,
        THEN_RUN,
        REJECT,
        THROW,
        ERASE
    }

    static final class Till extends DurableEntity<Till, Integer> {
        record Park() implements Request<Till, Integer> {}

        record Release(Ending ending) implements Request<Till, Integer> {}

        record Block(Ending ending) implements Request<Till, Integer> {}

        record End(Ending ending) implements Request<Till, Integer> {}

        record Send(Ending ending, boolean parks) implements Request<Till, Void> {}

        record Charge() implements Request<Till, Integer> {}

        record Notify(int messages, boolean replacesWaiting) implements Request<Till, Void> {}

        record AwaitCount(int count) implements Request<Till, Integer> {}

        record SendCharge() implements Request<Till, Void> {}

        record Cancel() implements Request<Till, Void> {}

        record Pipe() implements Request<Till, Void> {}

        record Count(List<String> items) implements Request<Till, Integer> {}

        private Waiting<Integer> waiting = new Waiting<>();
        private final Doubles doubles;

        Till(Doubles doubles) {
            super(0);
            this.doubles = doubles;
            on(Park.class, park -> {
                doubles.runs++;
                return replyLater(waiting);
            });
            on(Release.class, release -> {
                if (release.ending() == Ending.REJECT) {
                    waiting.rejectAll("declined");
                } else if (release.ending() != Ending.THEN_RUN) {
                    waiting.replyAll(7);
                }
                return end(release.ending());
            });
            on(Block.class, block -> {
                doubles.runs++;
                doubles.block.run();
                return end(block.ending());
            });
            on(End.class, request -> end(request.ending()));
            on(
                    Send.class,
                    send -> save(state())
                            .thenSend(entity(Till.class, "t"), send.parks() ? new Park() : new Block(send.ending()))
                            .thenDone());
            on(Pipe.class, request -> {
                callBank();
                return done();
            });
            on(Charge.class, charge -> {
                doubles.runs++;
                pipe(doubles.bank, paid -> new Release(Ending.WRITE));
                return replyLater(waiting);
            });
            on(AwaitCount.class, await -> state() >= await.count() ? reply(state()) : replyLater(waiting));
            on(Notify.class, notify -> {
                if (notify.replacesWaiting()) {
                    waiting.replyAll(state() + 1);
                    waiting = new Waiting<>();
                }
                var write = save(state() + 1);
                for (int sent = 0; sent < notify.messages(); sent++) {
                    write = write.thenSend(entity(Till.class, "receiver"), new End(Ending.READ));
                }
                return write.thenDone();
            });
            on(
                    SendCharge.class,
                    send -> save(state())
                            .thenSend(entity(Till.class, "t"), new Charge())
                            .thenDone());
            on(Cancel.class, cancel -> forget().thenRun(count -> {}).thenDone());
            on(Count.class, count -> reply(count.items().size()));
            onReply(Park.class, (park, reply) -> save(state() + reply).thenDone());
        }

        private Effect<Integer> end(Ending ending) {
            return switch (ending) {
                case READ -> reply(state());
                case WRITE -> save(state() + 1).thenReply(count -> count);
                case THEN_RUN ->
                    save(state() + 1)
                            .thenRun(count -> waiting.replyAll(7))
                            .thenRun(count -> doubles.afterReply.run())
                            .thenReply(count -> count);
                case REJECT -> reject("declined");
                case THROW -> throw new IllegalStateException("broken");
                case ERASE -> forget().thenReply(count -> count);
            };
        }

        private void callBank() {
            pipe(doubles.bank, paid -> new End(Ending.WRITE));
        }

        @Override
        protected void onPassivate() {
            if (doubles.rejectsOnPassivation) {
                waiting.rejectAll("closed");
            }
        }
    }

    static final class Bid extends Workflow<Bid, Bid.Plan> {
        /** Equals no copy of itself, because it contains an array. */
        @SuppressWarnings("ArrayRecordComponent")
        record Plan(long cents, byte[] seal) {
            Plan(long cents) {
                this(cents, new byte[] {1});
            }
        }

        Bid() {
            step("bid", plan -> nothing());
        }
    }

    static final class NextRelease {
        static final class Bid extends Workflow<NextRelease.Bid, NextRelease.Bid.Plan> {
            @SuppressWarnings("ArrayRecordComponent")
            record Plan(long cents, byte[] seal, int lots) {
                Plan {
                    lots = Math.max(1, lots);
                }
            }

            Bid() {
                step("bid", plan -> nothing());
            }
        }

        private NextRelease() {}
    }

    @AfterEach
    void close() {
        app.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"READ", "WRITE", "THEN_RUN"})
    void a_deferred_reply_reaches_all_copies_and_survives_a_restart(Ending ending) {
        CompletionStage<Integer> first = park("k");
        CompletionStage<Integer> second = park("k");
        app.advance(SLOW);

        till.ask(new Till.Release(ending));

        assertThat(app.await(first)).isEqualTo(7);
        app.restart();
        assertThat(app.await(second)).isEqualTo(7);
        assertThat(app.await(park("k"))).isEqualTo(7);
        assertThat(doubles.runs).isOne();
    }

    @Test
    void a_deferred_rejection_is_final() {
        park("k");
        till.ask(new Till.Release(Ending.REJECT));
        app.advance(SLOW);

        app.restart();

        assertThatThrownBy(() -> app.await(park("k"))).hasMessageContaining("declined");
        assertThat(doubles.runs).isOne();
    }

    @Test
    void an_erasing_handler_can_give_a_deferred_reply() {
        CompletionStage<Integer> reply = park("k");
        app.advance(SLOW);

        till.await(new Till.Release(Ending.ERASE));

        assertThat(app.await(reply)).isEqualTo(7);
        assertThat(doubles.runs).isOne();
    }

    @Test
    void a_parked_message_runs_once_although_other_entities_need_the_room() {
        app.entity(Till.class, "sender").await(new Till.Send(Ending.READ, true));
        for (int other = 0; other < 30; other++) {
            app.entity(Till.class, "other" + other).await(new Till.End(Ending.READ));
            app.advance(SLOW);
        }

        till.await(new Till.Release(Ending.READ));
        app.settle();

        assertThat(app.state(Till.class, "sender")).isEqualTo(7);
        assertThat(doubles.runs).isOne();
    }

    @Test
    void more_callers_than_a_waiting_holds_or_the_entity_remembers_all_get_their_reply() {
        till.await(new Till.End(Ending.READ));
        List<CompletionStage<Integer>> replies = new ArrayList<>();
        for (int key = 0; key < 1100; key++) {
            replies.add(park("k" + key));
        }
        app.advance(Duration.ofMillis(9300));

        till.await(new Till.Release(Ending.WRITE));

        assertThat(replies.stream().map(app::await)).containsOnly(7);
        assertThat(doubles.runs).isEqualTo(1100);
    }

    @Test
    void a_request_that_nobody_waits_for_does_not_keep_its_entity_in_memory() {
        doubles.rejectsOnPassivation = true;
        park("k");

        app.advance(Duration.ofMinutes(30));

        assertThatThrownBy(() -> app.await(park("k"))).hasMessageContaining("closed");
        assertThat(doubles.runs).isOne();
    }

    @Test
    void the_key_of_a_parked_request_is_refused_for_another_class() {
        park("k");

        assertThatThrownBy(() -> till.once("k").await(new Till.End(Ending.WRITE)))
                .isInstanceOf(RequestRejected.class);
    }

    @ParameterizedTest
    @EnumSource(names = {"READ", "WRITE", "REJECT", "ERASE"})
    void a_slow_handler_runs_once_for_all_attempts_of_a_call(Ending ending) {
        blockHandlers();

        Object outcome = app.await(till.once("k")
                .ask(new Till.Block(ending))
                .<Object>handle((reply, failure) -> failure == null ? reply : failure));
        app.settle();

        assertThat(outcome).isInstanceOf(ending == Ending.REJECT ? RequestRejected.class : Integer.class);
        assertThat(doubles.runs).isOne();
    }

    @Test
    void the_failure_of_a_slow_handler_ends_the_call() {
        blockHandlers();

        Throwable failure =
                app.await(till.once("k").ask(new Till.Block(Ending.THROW)).handle((reply, thrown) -> thrown));
        app.settle();

        assertThat(failure.getSuppressed()).singleElement().isInstanceOf(EntityFailed.class);
        assertThat(doubles.runs).isOne();
    }

    @Test
    void a_slow_erasing_message_does_not_run_for_its_copies() {
        blockHandlers();

        app.entity(Till.class, "sender").tell(new Till.Send(Ending.ERASE, false));
        app.settle();

        assertThat(doubles.runs).isOne();
        assertThat(app.trace()).containsOnlyOnce("is erased");
    }

    @Test
    void a_copy_that_is_queued_behind_an_erasure_gets_the_first_reply() {
        blockHandlers();

        CompletionStage<Integer> reply = till.once("k").ask(new Till.Block(Ending.WRITE));
        till.tell(new Till.End(Ending.ERASE));

        assertThat(app.await(reply)).isOne();
        assertThat(doubles.runs).isOne();
    }

    @Test
    void a_copy_that_queues_behind_a_slow_handler_still_gets_the_reply_of_its_erasure() {
        blockHandlers();
        CompletionStage<Integer> reply = till.once("k").ask(new Till.Block(Ending.ERASE), Duration.ofMinutes(5));
        till.tell(new Till.Block(Ending.READ));
        till.tell(new Till.Block(Ending.READ));

        app.await(reply);
        app.settle();

        assertThat(doubles.runs).isEqualTo(3);
    }

    @Test
    void expired_attempts_are_not_shed_while_their_callers_still_wait() {
        blockHandlers();
        till.tell(new Till.Block(Ending.READ));

        List<CompletionStage<Integer>> replies = IntStream.range(0, 10)
                .mapToObj(number -> till.once("k" + number).ask(new Till.End(Ending.WRITE), Duration.ofMinutes(5)))
                .toList();
        replies.forEach(app::await);

        assertThat(app.trace()).doesNotContain("Overloaded");
    }

    @Test
    void a_caller_can_try_again_after_a_failure() {
        for (int call = 0; call < 2; call++) {
            assertThatThrownBy(() -> till.once("k").await(new Till.Block(Ending.THROW)))
                    .isInstanceOf(EntityFailed.class);
        }

        assertThat(doubles.runs).isEqualTo(2);
    }

    @Test
    void every_attempt_carries_the_original_body() {
        List<String> items = new ArrayList<>(List.of("tea"));
        blockHandlers();
        till.tell(new Till.Block(Ending.READ));
        app.cluster().scheduler().runAfter(Duration.ofSeconds(1).toNanos(), app.cluster()::restartAll);

        CompletionStage<Integer> reply = till.once("k").ask(new Till.Count(items));
        items.add("cake");

        assertThat(app.await(reply)).isOne();
    }

    @Test
    void a_keyed_start_accepts_only_the_same_plan() {
        EntityRef<Bid> bid = app.entity(Bid.class, "b");
        WorkflowStatus first = bid.once("start").await(Bid.start(new Bid.Plan(1)));

        app.restart();

        assertThat(bid.once("start").await(Bid.start(new Bid.Plan(1)))).isEqualTo(first);
        assertThatThrownBy(() -> bid.once("start").await(Bid.start(new Bid.Plan(2))))
                .isInstanceOf(RequestRejected.class);
    }

    @Test
    void the_entity_kit_joins_copies_and_stores_their_reply() {
        EntityKit<Till> kit = EntityKit.of(() -> new Till(doubles), "t");
        Outcome<Integer> first = kit.askOnce("k", new Till.Park());
        Outcome<Integer> second = kit.askOnce("k", new Till.Park());

        kit.ask(new Till.Release(Ending.THEN_RUN));
        kit.restart();

        assertThat(List.of(first, second, kit.askOnce("k", new Till.Park())))
                .extracting(Outcome::reply)
                .containsOnly(7);
        assertThat(doubles.runs).isOne();
    }

    @Test
    void the_entity_kit_delivers_a_rejection_from_on_passivate() {
        doubles.rejectsOnPassivation = true;
        EntityKit<Till> kit = EntityKit.of(() -> new Till(doubles), "t");
        Outcome<Integer> parked = kit.askOnce("k", new Till.Park());

        kit.restart();

        assertThatThrownBy(parked::reply).hasMessageContaining("closed");
    }

    @Test
    void a_deferred_reply_is_stored_although_the_entity_fails_before_its_write() {
        doubles.afterReply = () -> {
            throw new IllegalStateException("broken");
        };
        CompletionStage<Integer> reply = park("k");

        till.tell(new Till.Release(Ending.THEN_RUN));

        assertThat(app.await(reply)).isEqualTo(7);
        app.restart();
        assertThat(app.await(park("k"))).isEqualTo(7);
        assertThat(doubles.runs).isOne();
    }

    @Test
    void a_pipe_result_survives_a_failure() {
        till.await(new Till.Pipe());

        failThenCompletePipes();

        assertThat(app.state(Till.class, "t")).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 30})
    void one_pipe_result_arrives_whether_or_not_its_parked_request_is_resent(int timeoutSeconds) {
        till.once("k").ask(new Till.Charge(), Duration.ofSeconds(timeoutSeconds));
        app.advance(Duration.ofSeconds(2));

        failThenCompletePipes();

        assertThat(app.state(Till.class, "t")).isEqualTo(1);
    }

    @Test
    void a_request_is_handled_anew_if_a_postponed_handler_has_dropped_its_waiting() {
        CompletionStage<Integer> reply = till.once("k").ask(new Till.AwaitCount(2));
        till.tell(new Till.Notify(1000, false));

        till.tell(new Till.Notify(1, true));

        assertThat(app.await(reply)).isEqualTo(2);
    }

    @Test
    void an_erasure_does_not_wait_for_the_call_of_a_parked_request() {
        CompletionStage<Integer> reply = till.once("k").ask(new Till.Charge());

        till.await(new Till.End(Ending.ERASE));
        doubles.bank.complete(true);

        assertThatThrownBy(() -> app.await(reply)).hasCauseInstanceOf(RequestForgotten.class);
        assertThat(doubles.runs).isOne();
    }

    @Test
    void an_erasure_during_a_long_call_fails_the_parked_request_instead_of_repeating_it() {
        CompletionStage<Integer> reply = till.once("k").ask(new Till.Charge());
        app.advance(Duration.ofSeconds(1));

        till.await(new Till.End(Ending.ERASE));

        assertThatThrownBy(() -> app.await(reply)).hasCauseInstanceOf(RequestForgotten.class);
        assertThat(doubles.runs).isOne();
    }

    @Test
    void a_message_whose_call_was_cut_off_by_an_erasure_is_not_handled_anew() {
        app.entity(Till.class, "sender").await(new Till.SendCharge());
        app.advance(Duration.ofSeconds(1));

        till.await(new Till.Cancel());
        app.advance(Duration.ofHours(1));

        assertThat(doubles.runs).isOne();
    }

    @Test
    void a_keyed_start_can_be_retried_after_its_plan_has_gained_a_component() {
        WorkflowStatus first = app.entity(Bid.class, "b").once("start").await(Bid.start(new Bid.Plan(1)));
        app.switchTo(ClusterKit.application()
                .entity(Till.class, () -> new Till(doubles))
                .entity(NextRelease.Bid.class, NextRelease.Bid::new));

        WorkflowStatus second = app.entity(NextRelease.Bid.class, "b")
                .once("start")
                .await(NextRelease.Bid.start(new NextRelease.Bid.Plan(1, new byte[] {1}, 1)));

        assertThat(second).isEqualTo(first);
    }

    @Test
    void a_hand_off_waits_for_the_short_call_of_a_parked_request() {
        for (int seed = 0; seed < 30; seed++) {
            Doubles own = new Doubles();
            try (ClusterKit moving =
                    ClusterKit.of(ClusterKit.application().entity(Till.class, () -> new Till(own)), seed)) {
                EntityRef<Till> target = moving.entity(Till.class, "t");
                CompletionStage<Integer> reply = target.once("k").ask(new Till.Charge());
                moving.injectFaults(InjectedFault.HAND_OFF);

                for (int read = 0; read < 10; read++) {
                    target.tell(new Till.End(Ending.READ));
                    moving.advance(Duration.ofMillis(100));
                }
                own.bank.complete(true);

                assertThat(moving.await(reply)).isEqualTo(7);
                assertThat(own.runs).as("runs with seed %d", seed).isOne();
            }
        }
    }

    private CompletionStage<Integer> park(String key) {
        return till.once(key).ask(new Till.Park());
    }

    private void failThenCompletePipes() {
        till.tell(new Till.End(Ending.THROW));
        till.await(new Till.End(Ending.READ));
        doubles.bank.complete(true);
        app.advance(SLOW);
    }

    private void blockHandlers() {
        VirtualScheduler scheduler = app.cluster().scheduler();
        doubles.block = () -> {
            CompletableFuture<Boolean> end = scheduler.newFuture();
            scheduler.runAfter(SLOW.toNanos(), () -> end.complete(true));
            end.join();
        };
    }
}
