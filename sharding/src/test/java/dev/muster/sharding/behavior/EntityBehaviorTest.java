package dev.muster.sharding.behavior;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Gadget;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class EntityBehaviorTest {
    private static final References NOBODY = new References() {
        @Override
        public <T extends Entity<T>> EntityRef<T> to(Class<T> type, String id, EntityBehavior sender) {
            throw new IllegalArgumentException("nobody else is here");
        }

        @Override
        public Instant now() {
            return Instant.EPOCH;
        }

        @Override
        public Object worker() {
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
        behavior.remember(0, (state, event) -> {
            if (event.equals(13)) {
                throw new IllegalArgumentException("unlucky");
            }
            return (int) state + (int) event;
        });
        behavior.handlers()
                .add(
                        Add.class,
                        add -> new Effect.Write<Integer, String>(
                                List.of(((Add) add).by(), ((Add) add).by()), total -> "now " + total));
        behavior.handlers().add(Fetch.class, fetch -> {
            behavior.turn().request(new Output.Schedule("later", Duration.ofSeconds(1), fetch));
            return new Effect.Reply<>(behavior.state());
        });
        behavior.handlers().add(Fail.class, fail -> {
            say("never");
            behavior.turn().request(new Output.Schedule("later", Duration.ofSeconds(1), fail));
            throw new IllegalStateException("no");
        });
        behavior.handlers().add(Pipes.class, pipes -> {
            for (int i = 0; i < ((Pipes) pipes).count(); i++) {
                behavior.turn().request(new Output.Pipe(home -> {}));
            }
            return new Effect.Done();
        });
        behavior.handlers().add(Tells.class, tells -> {
            say("added " + ((Tells) tells).by());
            behavior.turn().request(new Output.Schedule("later", Duration.ofSeconds(1), tells));
            behavior.turn().request(new Output.Pipe(home -> {}));
            return new Effect.Write<Integer, String>(List.of(((Tells) tells).by()), total -> {
                say("total " + total);
                return "now " + total;
            });
        });
        behavior.handlers().add(Careless.class, careless -> {
            behavior.turn().persists();
            return new Effect.Done();
        });
        behavior.handlers().add(Erase.class, erase -> {
            behavior.turn().persists();
            return new Effect.Forget<Integer, String>(total -> "it was " + total);
        });
        behavior.open("t1", NOBODY);
    }

    @Test
    void a_write_changes_the_state_and_answers_only_once_it_is_stored() {
        assertThat(behavior.receive(new Add(2))).containsExactly(new Output.Persist(List.of(2, 2)));
        assertThat(behavior.state()).isEqualTo(0);

        assertThat(behavior.written()).containsExactly(new Output.Reply("now 4"));
        assertThat(behavior.state()).isEqualTo(4);
    }

    @Test
    void what_a_handler_asked_for_comes_before_its_answer() {
        assertThat(behavior.receive(new Fetch()))
                .containsExactly(new Output.Schedule("later", Duration.ofSeconds(1), new Fetch()), new Output.Reply(0));
    }

    @Test
    void what_a_handler_sends_and_asks_for_waits_until_its_write_is_stored() {
        assertThat(behavior.receive(new Tells(5))).containsExactly(new Output.Persist(List.of(5)));

        List<Output> outputs = behavior.written();

        assertThat(outputs)
                .extracting(output -> output.getClass().getSimpleName())
                .containsExactly("Send", "Schedule", "Pipe", "Send", "Reply");
        assertThat(left).isEmpty();
        letGo(outputs);
        assertThat(left).containsExactly("added 5", "total 5");
    }

    @Test
    void what_is_sent_while_the_entity_is_not_at_work_leaves_at_once() {
        say("a callback");

        assertThat(left).containsExactly("a callback");
    }

    @Test
    void an_entity_may_say_goodbye_as_it_leaves_memory() {
        letGo(behavior.passivate());

        assertThat(left).containsExactly("goodbye");
    }

    @Test
    void a_failing_handler_leaves_nothing_but_its_failure() {
        assertThat(behavior.receive(new Fail()))
                .singleElement()
                .isInstanceOfSatisfying(
                        Output.Fail.class, failed -> assertThat(failed.cause()).hasMessage("no"));

        assertThat(behavior.receive(new Fetch())).hasSize(2);
        assertThat(left).isEmpty();
    }

    @Test
    void an_event_that_cannot_be_applied_is_not_written() {
        assertThat(behavior.receive(new Add(13))).singleElement().isInstanceOf(Output.Fail.class);
        assertThat(behavior.state()).isEqualTo(0);
    }

    @Test
    void a_request_without_a_handler_is_a_failure() {
        assertThat(behavior.receive("what?"))
                .singleElement()
                .isInstanceOfSatisfying(
                        Output.Fail.class,
                        failed -> assertThat(failed.cause()).hasMessage("Total has no handler for String"));
    }

    @Test
    void a_snapshot_and_events_make_the_state() {
        behavior.restore(100);
        behavior.recover(7);

        assertThat(behavior.state()).isEqualTo(107);
    }

    @Test
    void a_timer_longer_than_its_host_can_keep_is_refused() {
        assertThatExceptionOfType(IllegalArgumentException.class)
                .isThrownBy(() -> behavior.turn().request(new Output.Repeat("k", Duration.ofDays(101), new Fetch())))
                .withMessageContaining("at most 100 days");
    }

    @Test
    void handlers_are_declared_in_the_constructor_or_not_at_all() {
        assertThatIllegalStateException()
                .isThrownBy(() -> behavior.handlers().add(String.class, text -> new Effect.Reply<>(text)))
                .withMessageContaining("must be called in the constructor");
    }

    @Test
    void a_saved_state_is_the_state_once_it_is_stored() {
        EntityBehavior keeper = new EntityBehavior("Keeper", () -> {}, () -> {});
        keeper.keep(1);
        keeper.handlers()
                .add(Add.class, add -> new Effect.Save<Integer, String>(((Add) add).by(), state -> "kept " + state));
        keeper.open("k", NOBODY);

        assertThat(keeper.receive(new Add(5))).containsExactly(new Output.Save(5));
        assertThat(keeper.state()).isEqualTo(1);
        assertThat(keeper.written()).containsExactly(new Output.Reply("kept 5"));
        assertThat(keeper.state()).isEqualTo(5);
    }

    @Test
    void who_has_an_entity_erased_gets_what_the_reply_makes_of_its_last_state() {
        behavior.restore(7);

        assertThat(behavior.receive(new Erase())).containsExactly(new Output.Forget());
        assertThat(behavior.written()).containsExactly(new Output.Reply("it was 7"));
    }

    @Test
    void what_cannot_be_stored_yet_leaves_no_trace() {
        assertThat(behavior.receive(new Add(2))).hasSize(1);
        behavior.withdraw();
        assertThat(behavior.state()).isEqualTo(0);
        assertThat(behavior.receive(new Add(3))).containsExactly(new Output.Persist(List.of(3, 3)));

        assertThat(behavior.receive(new Tells(2))).containsExactly(new Output.Persist(List.of(2)));
        assertThat(behavior.hasPipes()).isTrue();
        behavior.withdraw();
        assertThat(behavior.hasPipes()).isFalse();
        behavior.awaitPipe();
        assertThat(behavior.hasPipes()).isTrue();
    }

    @Test
    void with_too_many_pipes_it_takes_no_request_of_others_until_one_has_come_home() {
        assertThat(behavior.receive(new Pipes(EntityBehavior.MOST_PIPES - 1))).hasSize(EntityBehavior.MOST_PIPES);
        assertThat(behavior.refusal()).isNull();

        assertThat(behavior.receive(new Pipes(1))).hasSize(2);
        assertThat(behavior.refusal()).isEqualTo("Total [t1] has 1000 pipes under way");

        assertThat(behavior.receivePiped(Fetch::new)).hasSize(2);
        assertThat(behavior.refusal()).isNull();
    }

    @Test
    void a_write_that_the_handler_does_not_return_is_a_failure() {
        assertThat(behavior.receive(new Careless()))
                .singleElement()
                .isInstanceOfSatisfying(
                        Output.Fail.class,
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
                .containsExactly(new Output.Fail(unusual));
        OutOfMemoryError tooLarge = new OutOfMemoryError("Requested array size exceeds VM limit");
        assertThat(behavior.receivePiped(() -> {
                    throw tooLarge;
                }))
                .containsExactly(new Output.Fail(tooLarge));
    }

    private void say(String text) {
        Runnable message = () -> left.add(text);
        if (!behavior.holds(message)) {
            message.run();
        }
    }

    private static void letGo(List<Output> outputs) {
        outputs.stream()
                .filter(Output.Send.class::isInstance)
                .forEach(send -> ((Output.Send) send).message().run());
    }

    @Test
    void references_are_there_once_the_entity_is_opened() {
        EntityBehavior unopened = new EntityBehavior("Early", () -> {}, () -> {});

        assertThatIllegalStateException()
                .isThrownBy(() -> unopened.reference(Gadget.class, "g"))
                .withMessageContaining("entity(...) of Early must not be called in the constructor");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> behavior.reference(Gadget.class, "g"))
                .withMessage("nobody else is here");
    }
}
