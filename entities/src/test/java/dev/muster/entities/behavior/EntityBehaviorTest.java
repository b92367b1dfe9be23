package dev.muster.entities.behavior;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class EntityBehaviorTest {
    private static final EntityEnvironment NOBODY = new EntityEnvironment() {
        @Override
        public <T extends Entity<T>> EntityRef<T> entityRef(Class<T> type, String id, EntityBehavior sender) {
            throw new IllegalArgumentException("nobody else is here");
        }

        @Override
        public Instant now() {
            return Instant.EPOCH;
        }

        @Override
        public Object currentThread() {
            return Thread.currentThread();
        }
    };

    private final List<String> left = new ArrayList<>();
    private final EntityBehavior behavior = new EntityBehavior("Total", () -> {}, () -> say("goodbye"));

    record Add(int by) {}

    record Fetch() {}

    record Fail() {}

    record Pipes(int count) {}

    record Careless() {}

    record Tells(int by) {}

    record Erase() {}

    EntityBehaviorTest() {
        behavior.initEventSourced(0, (state, event) -> {
            if (event.equals(13)) {
                throw new IllegalArgumentException("unlucky");
            }
            return (int) state + (int) event;
        });
        behavior.handlers()
                .addRequestHandler(
                        Add.class,
                        add -> new Effect.Write<Integer, String>(
                                List.of(((Add) add).by(), ((Add) add).by()), total -> "now " + total));
        behavior.handlers().addRequestHandler(Fetch.class, fetch -> {
            behavior.sideEffects().addOutput(new BehaviorOutput.Schedule("later", Duration.ofSeconds(1), fetch));
            return new Effect.Reply<>(behavior.state());
        });
        behavior.handlers().addRequestHandler(Fail.class, fail -> {
            say("never");
            behavior.sideEffects().addOutput(new BehaviorOutput.Schedule("later", Duration.ofSeconds(1), fail));
            throw new IllegalStateException("no");
        });
        behavior.handlers().addRequestHandler(Pipes.class, pipes -> {
            for (int i = 0; i < ((Pipes) pipes).count(); i++) {
                behavior.sideEffects().addOutput(new BehaviorOutput.Pipe(home -> {}));
            }
            return new Effect.Done();
        });
        behavior.handlers().addRequestHandler(Tells.class, tells -> {
            say("added " + ((Tells) tells).by());
            behavior.sideEffects().addOutput(new BehaviorOutput.Schedule("later", Duration.ofSeconds(1), tells));
            behavior.sideEffects().addOutput(new BehaviorOutput.Pipe(home -> {}));
            return new Effect.Write<Integer, String>(List.of(((Tells) tells).by()), total -> {
                say("total " + total);
                return "now " + total;
            });
        });
        behavior.handlers().addRequestHandler(Careless.class, careless -> {
            behavior.sideEffects().markWriteStarted();
            return new Effect.Done();
        });
        behavior.handlers().addRequestHandler(Erase.class, erase -> {
            behavior.sideEffects().markWriteStarted();
            return new Effect.Forget<Integer, String>(total -> "it was " + total);
        });
        behavior.open("Test", "t1", NOBODY);
    }

    @Test
    void a_write_changes_the_state_and_replies_only_after_the_commit() {
        assertThat(behavior.receive(new Add(2))).containsExactly(new BehaviorOutput.Persist(List.of(2, 2)));
        assertThat(behavior.applyPendingEvents(List.of(2, 2))).isNull();
        assertThat(behavior.state()).isEqualTo(0);

        assertThat(behavior.onWriteCommitted()).containsExactly(new BehaviorOutput.Reply("now 4"));
        assertThat(behavior.state()).isEqualTo(4);
    }

    @Test
    void side_effects_come_before_the_reply() {
        assertThat(behavior.receive(new Fetch()))
                .containsExactly(
                        new BehaviorOutput.Schedule("later", Duration.ofSeconds(1), new Fetch()),
                        new BehaviorOutput.Reply(0));
    }

    @Test
    void messages_and_side_effects_wait_until_the_write_commits() {
        assertThat(behavior.receive(new Tells(5))).containsExactly(new BehaviorOutput.Persist(List.of(5)));
        assertThat(behavior.applyPendingEvents(List.of(5))).isNull();

        List<BehaviorOutput> outputs = behavior.onWriteCommitted();

        assertThat(outputs)
                .extracting(output -> output.getClass().getSimpleName())
                .containsExactly("Send", "Schedule", "Pipe", "Send", "Reply");
        assertThat(left).isEmpty();
        letGo(outputs);
        assertThat(left).containsExactly("added 5", "total 5");
    }

    @Test
    void a_message_sent_outside_a_handler_is_not_deferred() {
        say("a callback");

        assertThat(left).containsExactly("a callback");
    }

    @Test
    void on_passivate_may_send_messages() {
        letGo(behavior.passivate());

        assertThat(left).containsExactly("goodbye");
    }

    @Test
    void a_failing_handler_outputs_only_its_failure() {
        assertThat(behavior.receive(new Fail()))
                .singleElement()
                .isInstanceOfSatisfying(
                        BehaviorOutput.Fail.class,
                        failed -> assertThat(failed.cause()).hasMessage("no"));

        assertThat(behavior.receive(new Fetch())).hasSize(2);
        assertThat(left).isEmpty();
    }

    @Test
    void an_event_that_cannot_be_applied_is_not_written() {
        behavior.receive(new Add(13));

        assertThat(behavior.applyPendingEvents(List.of(13, 13))).hasMessage("unlucky");
        assertThat(behavior.state()).isEqualTo(0);
    }

    @Test
    void a_request_without_a_handler_is_a_failure() {
        assertThat(behavior.receive("what?"))
                .singleElement()
                .isInstanceOfSatisfying(
                        BehaviorOutput.Fail.class,
                        failed -> assertThat(failed.cause()).hasMessage("Total has no handler for String"));
    }

    @Test
    void recovers_the_state_from_a_snapshot_and_events() {
        behavior.restoreState(100);
        behavior.replayEvent(7);

        assertThat(behavior.state()).isEqualTo(107);
    }

    @Test
    void rejects_a_timer_delay_above_the_maximum() {
        assertThatExceptionOfType(IllegalArgumentException.class)
                .isThrownBy(() -> behavior.sideEffects()
                        .addOutput(new BehaviorOutput.Repeat("k", Duration.ofDays(101), new Fetch())))
                .withMessageContaining("at most 100 days");
    }

    @Test
    void handlers_can_only_be_registered_in_the_constructor() {
        assertThatIllegalStateException()
                .isThrownBy(() -> behavior.handlers().addRequestHandler(String.class, text -> new Effect.Reply<>(text)))
                .withMessageContaining("must be called in the constructor");
    }

    @Test
    void a_saved_state_becomes_current_after_the_commit() {
        EntityBehavior keeper = new EntityBehavior("Keeper", () -> {}, () -> {});
        keeper.initDurableState(1);
        keeper.handlers()
                .addRequestHandler(
                        Add.class, add -> new Effect.Save<Integer, String>(((Add) add).by(), state -> "kept " + state));
        keeper.open("Test", "k", NOBODY);

        assertThat(keeper.receive(new Add(5))).containsExactly(new BehaviorOutput.Save(5));
        assertThat(keeper.state()).isEqualTo(1);
        assertThat(keeper.onWriteCommitted()).containsExactly(new BehaviorOutput.Reply("kept 5"));
        assertThat(keeper.state()).isEqualTo(5);
    }

    @Test
    void the_reply_to_an_erasure_is_computed_from_the_last_state() {
        behavior.restoreState(7);

        assertThat(behavior.receive(new Erase())).containsExactly(new BehaviorOutput.Erase());
        assertThat(behavior.onWriteCommitted()).containsExactly(new BehaviorOutput.Reply("it was 7"));
    }

    @Test
    void a_discarded_write_has_no_effect() {
        assertThat(behavior.receive(new Add(2))).hasSize(1);
        behavior.discardPendingWrite();
        assertThat(behavior.state()).isEqualTo(0);
        assertThat(behavior.receive(new Add(3))).containsExactly(new BehaviorOutput.Persist(List.of(3, 3)));

        assertThat(behavior.receive(new Tells(2))).containsExactly(new BehaviorOutput.Persist(List.of(2)));
        assertThat(behavior.hasPendingPipes()).isTrue();
        behavior.discardPendingWrite();
        assertThat(behavior.hasPendingPipes()).isFalse();
        behavior.adoptPipe();
        assertThat(behavior.hasPendingPipes()).isTrue();
    }

    @Test
    void is_overloaded_at_the_pipe_limit_until_a_pipe_completes() {
        assertThat(behavior.receive(new Pipes(EntityBehavior.MAX_PENDING_PIPES - 1)))
                .hasSize(EntityBehavior.MAX_PENDING_PIPES);
        assertThat(behavior.overloadReason()).isNull();

        assertThat(behavior.receive(new Pipes(1))).hasSize(2);
        assertThat(behavior.overloadReason()).isEqualTo("Total [t1] has 1000 pending pipes");

        assertThat(behavior.receivePiped(Fetch::new)).hasSize(2);
        assertThat(behavior.overloadReason()).isNull();
    }

    @Test
    void a_write_that_the_handler_does_not_return_is_a_failure() {
        assertThat(behavior.receive(new Careless()))
                .singleElement()
                .isInstanceOfSatisfying(
                        BehaviorOutput.Fail.class,
                        failed -> assertThat(failed.cause())
                                .hasMessageStartingWith(
                                        "the handler of Careless in Total called persist(...), save(...) or forget()"));
        assertThat(behavior.receive(new Fetch()))
                .as("the next request is another matter")
                .hasSize(2);
    }

    @Test
    void any_throwable_is_a_failure_of_the_entity() {
        Error unusual = new java.util.ServiceConfigurationError("no provider");
        assertThat(behavior.receivePiped(() -> {
                    throw unusual;
                }))
                .containsExactly(new BehaviorOutput.Fail(unusual));
        OutOfMemoryError tooLarge = new OutOfMemoryError("Requested array size exceeds VM limit");
        assertThat(behavior.receivePiped(() -> {
                    throw tooLarge;
                }))
                .containsExactly(new BehaviorOutput.Fail(tooLarge));
    }

    private void say(String text) {
        Runnable message = () -> left.add(text);
        if (!behavior.tryDeferSend(message)) {
            message.run();
        }
    }

    private static void letGo(List<BehaviorOutput> outputs) {
        outputs.stream()
                .filter(BehaviorOutput.Send.class::isInstance)
                .forEach(send -> ((BehaviorOutput.Send) send).message().run());
    }

    @Test
    void entity_references_are_available_after_construction() {
        EntityBehavior unopened = new EntityBehavior("Early", () -> {}, () -> {});

        assertThatIllegalStateException()
                .isThrownBy(() -> unopened.reference(Neighbor.class, "g"))
                .withMessageContaining("entity(...) of Early must not be called in the constructor");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> behavior.reference(Neighbor.class, "g"))
                .withMessage("nobody else is here");
    }

    static final class Neighbor extends Entity<Neighbor> {}
}
