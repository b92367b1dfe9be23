package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests the promises of the {@code EntityKit} that the simulated node underneath does not keep by itself. */
class EntityKitHostingTest {
    @SuppressWarnings("StaticAssignmentOfThrowable") // The tests check that this very instance is the cause.
    private static final RuntimeException BUG = new IllegalStateException("a bug");

    private final CompletableFuture<Long> service = new CompletableFuture<>();
    private final AtomicInteger instances = new AtomicInteger();
    private final AtomicBoolean failsToActivate = new AtomicBoolean();
    private final AtomicBoolean failsAfterActivation = new AtomicBoolean();
    private final EntityKit<Tally> kit = EntityKit.of(() -> new Tally(this), "t");

    private static final class Tally extends EventSourcedEntity<Tally, Long, Tally.Added> {
        record Added(long by) {
            static final AtomicInteger UNLUCKY = new AtomicInteger();

            Added {
                if (by == 13 && UNLUCKY.incrementAndGet() % 2 == 0) {
                    throw new IllegalArgumentException("cannot be read back");
                }
            }
        }

        record Add(long by) implements Request<Tally, Long> {}

        record AddTwice() implements Request<Tally, Void> {}

        record Fetch() implements Request<Tally, Void> {}

        record Send(String to, int count) implements Request<Tally, Void> {}

        record Remind(Duration after) implements Request<Tally, Void> {}

        record Fail() implements Request<Tally, Void> {}

        record FailLater() implements Request<Tally, Void> {}

        record AskItselfToFail() implements Request<Tally, Void> {}

        record Erase() implements Request<Tally, Void> {}

        private final EntityKitHostingTest test;

        Tally(EntityKitHostingTest test) {
            super(0L);
            this.test = test;
            test.instances.incrementAndGet();
            on(Add.class, add -> persist(new Added(add.by())).thenReply(sum -> sum));
            on(AddTwice.class, twice -> {
                entity(Tally.class, id()).tell(new Add(2));
                return persist(new Added(1)).thenDone();
            });
            on(Fetch.class, fetch -> {
                pipe(test.service, Add::new);
                return done();
            });
            on(Send.class, send -> {
                Persisted<Long> write = persist();
                for (int index = 0; index < send.count(); index++) {
                    write = write.thenSend(entity(Tally.class, send.to()), new Add(1));
                }
                return write.thenDone();
            });
            on(
                    Remind.class,
                    remind -> persist().remind("r", remind.after(), new Add(7)).thenDone());
            on(Fail.class, fail -> {
                throw BUG;
            });
            on(FailLater.class, later -> {
                timers().after("t", Duration.ofSeconds(1), new Fail());
                return done();
            });
            on(AskItselfToFail.class, ask -> {
                pipe(
                        entity(Tally.class, id()).ask(new Fail()).handle((none, failure) -> failure == null ? 1L : -1L),
                        Add::new);
                return done();
            });
            on(Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected Long apply(Long sum, Added added) {
            return sum + added.by();
        }

        @Override
        protected void onActivate() {
            if (test.failsToActivate.get()) {
                throw BUG;
            }
            if (test.failsAfterActivation.get()) {
                entity(Tally.class, id()).tell(new Fail());
            }
        }
    }

    @Test
    void a_kit_can_be_used_on_another_thread_than_the_one_that_created_it() {
        CompletableFuture<Long> reply = CompletableFuture.supplyAsync(
                () -> kit.ask(new Tally.Add(3)).reply(), task -> new Thread(task).start());

        assertThat(reply).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(3L);
        assertThat(kit.ask(new Tally.Add(1)).reply()).isEqualTo(4L);
    }

    @Test
    void a_pipe_may_complete_on_another_thread() throws InterruptedException {
        kit.ask(new Tally.Fetch());
        Thread other = new Thread(() -> service.complete(5L));
        other.start();
        other.join();

        assertThat(kit.state()).isEqualTo(0L);
        kit.advance(Duration.ZERO);
        assertThat(kit.state()).isEqualTo(5L);
    }

    @Test
    void a_restart_drops_a_queued_pipe_result() {
        kit.ask(new Tally.Fetch());
        service.complete(5L);

        kit.restart();
        kit.advance(Duration.ZERO);

        assertThat(kit.state()).isEqualTo(0L);
    }

    @Test
    void a_pipe_that_completes_after_a_restart_reaches_the_new_instance() {
        kit.ask(new Tally.Fetch());
        kit.restart();

        service.complete(5L);
        kit.advance(Duration.ZERO);

        assertThat(kit.state()).isEqualTo(5L);
    }

    @Test
    void the_factory_runs_once_for_each_activation() {
        kit.ask(new Tally.Add(1));
        kit.restart();

        assertThat(instances).hasValue(2);
    }

    @Test
    void repeated_failures_are_thrown_with_their_cause_and_without_a_backoff() {
        for (int attempt = 0; attempt < 20; attempt++) {
            assertThatExceptionOfType(EntityFailed.class)
                    .isThrownBy(() -> kit.ask(new Tally.Fail()))
                    .withCause(BUG);
        }

        assertThat(kit.ask(new Tally.Add(1)).reply()).isEqualTo(1L);
    }

    @Test
    void the_clock_stops_at_a_timer_whose_handler_throws() {
        kit.ask(new Tally.FailLater());

        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> kit.advance(Duration.ofHours(1)))
                .withCause(BUG);

        assertThat(kit.now()).isEqualTo("2026-01-01T00:00:01Z");
    }

    @Test
    void the_failure_of_an_ask_to_itself_reaches_the_entity_and_not_the_test() {
        kit.ask(new Tally.AskItselfToFail());

        assertThat(kit.state()).isEqualTo(-1L);
    }

    @Test
    void an_entity_that_failed_to_start_tries_again_for_the_next_request() {
        failsToActivate.set(true);
        assertThatExceptionOfType(EntityFailed.class).isThrownBy(kit::restart).withCause(BUG);
        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> kit.askOnce("k", new Tally.Add(5)))
                .withCause(BUG);

        failsToActivate.set(false);

        assertThat(kit.ask(new Tally.Add(1)).reply()).isEqualTo(1L);
    }

    @Test
    void a_loop_of_failures_and_restarts_is_thrown_instead_of_hanging() {
        failsAfterActivation.set(true);

        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> kit.ask(new Tally.Fail()))
                .withCause(BUG);
    }

    @Test
    void an_outcome_has_only_the_events_of_its_own_handler() {
        assertThat(kit.ask(new Tally.AddTwice()).events()).containsExactly(new Tally.Added(1));
        assertThat(kit.events()).containsExactly(new Tally.Added(1), new Tally.Added(2));
    }

    @Test
    void an_event_that_cannot_be_read_back_is_not_stored() {
        assertThatExceptionOfType(UnserializableMessage.class).isThrownBy(() -> kit.ask(new Tally.Add(13)));

        assertThat(kit.events()).isEmpty();
    }

    @Test
    void an_unanswered_outbox_message_appears_once_and_does_not_delay_a_reminder() {
        kit.ask(new Tally.Send("other", 1));
        kit.ask(new Tally.Remind(Duration.ofDays(800)));

        kit.advance(Duration.ofDays(800).minusMillis(1));
        assertThat(kit.state()).isEqualTo(0L);
        kit.advance(Duration.ofMillis(1));

        assertThat(kit.state()).isEqualTo(7L);
        assertThat(kit.sent()).hasSize(1);
    }

    @Test
    void a_reminder_fires_exactly_after_a_short_delay() {
        kit.ask(new Tally.Remind(Duration.ofMillis(1)));

        kit.advance(Duration.ofMillis(1));

        assertThat(kit.state()).isEqualTo(7L);
    }

    @Test
    void a_reminder_fires_after_centuries() {
        kit.ask(new Tally.Remind(Duration.ofDays(200_000)));

        kit.advance(Duration.ofDays(199_999));
        assertThat(kit.state()).isEqualTo(0L);
        kit.advance(Duration.ofDays(1_000));

        assertThat(kit.state()).isEqualTo(7L);
    }

    @Test
    void an_outbox_message_to_itself_is_handled_once() {
        kit.ask(new Tally.Send("t", 2));
        kit.restart();
        kit.advance(Duration.ofDays(1));

        assertThat(kit.state()).isEqualTo(2L);
        assertThat(kit.sent()).isEmpty();
    }

    @Test
    void an_erasure_does_not_wait_for_an_unanswered_message() {
        kit.ask(new Tally.Add(4));
        kit.ask(new Tally.Send("other", 1));

        assertThat(kit.ask(new Tally.Erase()).isAnswered()).isTrue();

        assertThat(kit.state()).isEqualTo(0L);
        assertThat(kit.ask(new Tally.Add(1)).events()).containsExactly(new Tally.Added(1));
    }

    @Test
    void a_passivated_entity_has_the_state_that_it_was_restarted_from() {
        kit.restartFromState(40L);
        kit.ask(new Tally.Add(2));

        kit.advance(Duration.ofDays(1));

        assertThat(kit.state()).isEqualTo(42L);
    }

    @Test
    void an_erasure_removes_the_state_that_the_entity_was_restarted_from() {
        kit.restartFromState(40L);

        kit.ask(new Tally.Erase());

        assertThat(kit.state()).isEqualTo(0L);
        assertThat(kit.ask(new Tally.Add(2)).reply()).isEqualTo(2L);
    }

    @Test
    void events_include_those_that_were_deleted_after_a_snapshot() {
        EntitySettings settings = EntitySettings.defaults().withSnapshotEvery(2).withKeptEvents(2);
        EntityKit<Tally> thrifty = EntityKit.of(() -> new Tally(this), "t", settings);

        for (int count = 0; count < 9; count++) {
            assertThat(thrifty.ask(new Tally.Add(1)).events()).isEqualTo(List.of(new Tally.Added(1)));
        }
        thrifty.advance(Duration.ofDays(1));

        assertThat(thrifty.events()).hasSize(9);
        assertThat(thrifty.state()).isEqualTo(9L);
    }

    @Test
    void a_remembered_entity_serves_requests_after_failures_and_restarts() {
        EntityKit<Tally> remembered = EntityKit.of(
                () -> new Tally(this), "t", EntitySettings.defaults().withRemember(Remember.ENTITIES));
        remembered.ask(new Tally.Add(1));
        failsToActivate.set(true);
        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(remembered::restart)
                .withCause(BUG);
        failsToActivate.set(false);

        remembered.restart();

        assertThat(remembered.ask(new Tally.Add(1)).reply()).isEqualTo(2L);
    }
}
