package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.muster.sharding.Shelf.Book;
import dev.muster.sharding.Shelf.Box;
import dev.muster.sharding.Shelf.Stock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests durable-state entities and outgoing requests in the {@code EntityKit}. */
class EntityKitStateTest {
    private static final Book BOOK = new Book("a");

    private final EntityKit<Shelf> shelf = EntityKit.of(Shelf::new, "s1");

    @Test
    void the_reply_is_computed_from_the_saved_state() {
        assertThat(shelf.ask(new Shelf.Put(BOOK)).reply()).isEqualTo(1);
        assertThat(shelf.ask(new Shelf.Put(new Box(List.of(BOOK)))).reply()).isEqualTo(2);

        assertThat(shelf.state()).isEqualTo(new Stock(List.of(BOOK, new Box(List.of(BOOK))), 0));
        assertThat(shelf.events()).isEmpty();
    }

    @Test
    void a_restart_reads_the_saved_state() {
        shelf.ask(new Shelf.Put(BOOK));
        shelf.ask(new Shelf.Take());

        shelf.restart();

        assertThat(shelf.ask(new Shelf.Look()).reply()).isEqualTo(new Stock(List.of(), 1));
    }

    @Test
    void an_erased_entity_restarts_in_its_initial_state() {
        shelf.ask(new Shelf.Put(BOOK));

        assertThat(shelf.ask(new Shelf.Clear()).reply()).isEqualTo(1);

        assertThat(shelf.state()).isEqualTo(new Stock(List.of(), 0));
        shelf.restart();
        assertThat(shelf.state()).isEqualTo(new Stock(List.of(), 0));
    }

    @Test
    void a_rejection_saves_nothing() {
        assertThat(shelf.ask(new Shelf.Take()).rejection()).contains("nothing is left");
        assertThat(shelf.state()).isEqualTo(new Stock(List.of(), 0));
    }

    @Test
    void a_failing_reply_function_keeps_the_saved_state_but_resets_the_fields() {
        assertThatExceptionOfType(EntityFailed.class).isThrownBy(() -> shelf.ask(new Shelf.Jam("stuck")));

        assertThat(shelf.state()).isEqualTo(new Stock(List.of(), -1));
        assertThat(shelf.ask(new Shelf.Take()).rejection()).contains("nothing is left");
    }

    @Test
    void a_state_that_cannot_be_encoded_is_not_saved() {
        EntityKit<Tower> tower = EntityKit.of(Tower::new, "t");

        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() -> tower.ask(new Tower.Build(200)))
                .withMessageContaining("the state of Tower cannot be encoded");

        assertThat(tower.state()).isEqualTo(new Box(List.of()));
    }

    @Test
    void saving_a_null_state_fails() {
        EntityKit<Tower> tower = EntityKit.of(Tower::new, "t");

        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> tower.ask(new Tower.Raze()))
                .withMessageContaining("the state to save must not be null");
    }

    @Test
    void an_ask_to_another_entity_is_recorded_and_answered_by_the_test() {
        shelf.ask(new Shelf.Count("visits"));

        Sent sent = shelf.sent().get(0);
        assertThat(sent.type()).isEqualTo(Counter.class);
        assertThat(sent.id()).isEqualTo("visits");
        assertThat(sent.request()).isEqualTo(new Counter.Add(1));
        assertThat(sent.kind()).isEqualTo(Sent.Kind.ASK);
        sent.reply(42L);

        assertThat(shelf.ask(new Shelf.Look()).reply()).isEqualTo(new Stock(List.of(), 42));
        assertThatIllegalStateException().isThrownBy(() -> sent.reply(43L)).withMessageContaining("answered already");
    }

    @Test
    void a_failure_that_the_test_injects_into_an_ask_is_piped_to_the_entity() {
        shelf.ask(new Shelf.Count("visits"));

        shelf.sent().get(0).fail(new Overloaded("busy"));

        assertThat(shelf.ask(new Shelf.Look()).reply()).isEqualTo(new Stock(List.of(new Book("Overloaded")), 0));
    }

    @Test
    void an_ask_that_is_not_answered_times_out_in_virtual_time() {
        shelf.ask(new Shelf.Count("visits"));

        shelf.advance(Duration.ofMillis(4999));
        assertThat(shelf.state()).isEqualTo(new Stock(List.of(), 0));
        shelf.advance(Duration.ofMillis(1));

        assertThat(shelf.state()).isEqualTo(new Stock(List.of(new Book("AskTimeout")), 0));
    }

    @Test
    void a_reply_of_the_wrong_type_is_rejected() {
        shelf.ask(new Shelf.Count("visits"));

        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() -> shelf.sent().get(0).reply("forty-two"));
    }

    @Test
    void a_request_to_itself_is_handled_after_the_current_request() {
        shelf.ask(new Shelf.Nudge());

        assertThat(shelf.state()).isEqualTo(new Stock(List.of(new Book("nudged s1")), 0));
        assertThat(shelf.sent()).isEmpty();
    }

    @Test
    void requests_are_rejected_while_too_many_pipes_are_pending() {
        shelf.ask(new Shelf.Flood(1000));

        assertThatExceptionOfType(Overloaded.class)
                .isThrownBy(() -> shelf.ask(new Shelf.Put(BOOK)))
                .withMessage("Shelf [s1] has 1000 pending pipes");
        shelf.restart();
        assertThat(shelf.ask(new Shelf.Put(BOOK)).reply()).isEqualTo(1);
    }

    @Test
    void a_type_with_an_unserializable_state_is_rejected_when_the_kit_is_created() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> EntityKit.of(Rock::new, "r"))
                .withMessageContaining("the state of Rock cannot be serialized");
    }

    /** An entity whose state can be nested too deeply to encode. */
    public static final class Tower extends DurableEntity<Tower, Shelf.Item> {
        public record Build(int storeys) implements Request<Tower, Void> {}

        public record Raze() implements Request<Tower, Void> {}

        public Tower() {
            super(new Box(List.of()));
            on(Build.class, build -> {
                Shelf.Item tower = state();
                for (int i = 0; i < build.storeys(); i++) {
                    tower = new Box(List.of(tower));
                }
                return save(tower).thenDone();
            });
            on(Raze.class, raze -> save(null).thenDone());
        }
    }

    /** An entity whose state type is not serializable. */
    public static final class Rock extends DurableEntity<Rock, Thread> {
        public record Roll() implements Request<Rock, Void> {}

        public Rock() {
            super(new Thread());
            on(Roll.class, roll -> done());
        }
    }
}
