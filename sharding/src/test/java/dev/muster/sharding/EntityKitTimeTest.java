package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests virtual time in the kit: idle entities are passivated as in a cluster, and entities read the same clock as the
 * test.
 */
class EntityKitTimeTest {
    private static final Duration IDLE = EntitySettings.defaults().passivation().after();

    private final CompletableFuture<String> letter = new CompletableFuture<>();
    private final List<String> lived = new ArrayList<>();
    private final EntityKit<Guest> guest = EntityKit.of(() -> new Guest(letter, lived), "g");

    /** Counts greetings in a field that is not stored, and records each activation and passivation. */
    static final class Guest extends Entity<Guest> {
        record Greet() implements Request<Guest, Integer> {}

        record Remind(Duration after) implements Request<Guest, Void> {}

        record Repeat(Duration period) implements Request<Guest, Void> {}

        record Calm() implements Request<Guest, Void> {}

        record AwaitLetter() implements Request<Guest, Void> {}

        record Tell(String what) implements Request<Guest, Void> {}

        record Clock() implements Request<Guest, Instant> {}

        private final List<String> lived;
        private int greetings;

        Guest(CompletableFuture<String> letter, List<String> lived) {
            this.lived = lived;
            on(Greet.class, greet -> reply(++greetings));
            on(Remind.class, remind -> {
                timers().after("remind", remind.after(), new Tell("reminded"));
                return done();
            });
            on(Repeat.class, repeat -> {
                timers().every("remind", repeat.period(), new Tell("reminded"));
                return done();
            });
            on(Calm.class, calm -> {
                timers().cancel("remind");
                return done();
            });
            on(AwaitLetter.class, await -> {
                pipe(letter, Tell::new);
                return done();
            });
            on(Tell.class, tell -> {
                lived.add(tell.what());
                return done();
            });
            on(Clock.class, clock -> reply(now()));
        }

        @Override
        protected void onActivate() {
            timers().cancel("remind");
            lived.add("came");
        }

        @Override
        protected void onPassivate() {
            lived.add("left");
        }
    }

    @Test
    void an_idle_entity_is_passivated_and_the_next_request_reactivates_it() {
        guest.ask(new Guest.Greet());
        guest.advance(IDLE.minusMillis(1));
        assertThat(guest.ask(new Guest.Greet()).reply()).isEqualTo(2);

        guest.advance(IDLE);
        assertThat(lived).containsExactly("came", "left");

        assertThat(guest.ask(new Guest.Greet()).reply()).isEqualTo(1);
        assertThat(lived).containsExactly("came", "left", "came");
    }

    @Test
    void an_idle_entity_is_passivated_only_once() {
        guest.advance(IDLE.multipliedBy(10));
        guest.restart();

        assertThat(lived).containsExactly("came", "left", "came");
    }

    @Test
    void a_running_timer_prevents_passivation() {
        guest.ask(new Guest.Remind(IDLE.multipliedBy(3)));

        guest.advance(IDLE.multipliedBy(4).minusMillis(1));
        assertThat(lived).containsExactly("came", "reminded");
        guest.advance(Duration.ofMillis(1));

        assertThat(lived).containsExactly("came", "reminded", "left");
    }

    @Test
    void a_repeating_timer_prevents_passivation_until_it_is_canceled() {
        guest.ask(new Guest.Repeat(IDLE.multipliedBy(2)));
        guest.advance(IDLE.multipliedBy(4));
        guest.ask(new Guest.Calm());
        guest.advance(IDLE);

        assertThat(lived).containsExactly("came", "reminded", "reminded", "left");
    }

    @Test
    void a_pending_pipe_prevents_passivation() {
        guest.ask(new Guest.AwaitLetter());
        guest.advance(IDLE.multipliedBy(3));
        letter.complete("read");
        guest.advance(Duration.ofSeconds(1));

        assertThat(lived).containsExactly("came", "read", "left");
    }

    @Test
    void the_idle_time_comes_from_the_settings() {
        EntityKit<Guest> patient = EntityKit.of(
                () -> new Guest(letter, lived), "p", EntitySettings.defaults().withPassivateAfter(Duration.ofHours(1)));
        EntityKit<Guest> remembered = EntityKit.of(
                () -> new Guest(letter, lived), "r", EntitySettings.defaults().withRemember(Remember.ENTITIES));
        patient.ask(new Guest.Greet());
        remembered.ask(new Guest.Greet());

        patient.advance(Duration.ofMinutes(59));
        remembered.advance(Duration.ofDays(1));

        assertThat(patient.ask(new Guest.Greet()).reply()).isEqualTo(2);
        assertThat(remembered.ask(new Guest.Greet()).reply()).isEqualTo(2);
    }

    @Test
    void an_entity_reads_the_virtual_clock() {
        Instant begin = guest.now();
        guest.advance(Duration.ofSeconds(90));
        assertThat(guest.ask(new Guest.Clock()).reply())
                .isEqualTo(begin.plusSeconds(90))
                .isEqualTo(guest.now());

        guest.restartAt(Instant.parse("2024-02-29T23:59:59Z"));

        assertThat(guest.ask(new Guest.Clock()).reply()).isEqualTo("2024-02-29T23:59:59Z");
    }

    @Test
    void a_deadline_that_passed_while_the_entity_was_inactive_fires_immediately() {
        guest.ask(new Guest.Remind(Duration.ofHours(-1)));

        guest.ask(new Guest.Greet());

        assertThat(lived).containsExactly("came", "reminded");
    }

    @Test
    void a_deferred_request_reactivates_a_passivated_entity() {
        EntityKit<Order> order =
                EntityKit.of(Order::new, "o", EntitySettings.defaults().withAskTimeout(IDLE.multipliedBy(4)));
        Outcome<Long> buyer = order.ask(new Order.AwaitPayment());

        order.advance(IDLE.multipliedBy(3));
        order.ask(new Order.Pay(9));

        assertThat(buyer.reply()).isEqualTo(9L);
    }

    @Test
    void now_is_unavailable_in_the_constructor() {
        assertThatIllegalStateException()
                .isThrownBy(() -> EntityKit.of(Hasty::new, "h"))
                .withMessageContaining("now() of Hasty must not be called in the constructor");
    }

    static final class Hasty extends Entity<Hasty> {
        Hasty() {
            now();
        }
    }

    /** Counts cents; its first release counted whole euros. */
    static final class Purse extends EventSourcedEntity<Purse, Purse.Money, Purse.Added> {
        record Money(long cents, int coins) {}

        record Add(long cents) implements Request<Purse, Money> {}

        @Wire(version = 2)
        record Added(long cents, String from) {}

        @Wire("Added")
        record FirstAdded(long euros) {}

        Purse() {
            super(new Money(0, 0));
            on(Add.class, add -> persist(new Added(add.cents(), "me")).thenReply(money -> money));
            upcast(FirstAdded.class, old -> new Added(old.euros() * 100, "unknown"));
        }

        @Override
        protected Money apply(Money money, Added event) {
            return new Money(money.cents() + event.cents(), money.coins() + 1);
        }
    }

    /** The {@code Added} event as it was before it gained the {@code from} component. */
    @Wire(value = "Added", version = 2)
    record AddedByNobody(long cents) {}

    @Wire("Money")
    record MoneyWithoutCoins(long cents) {}

    @Test
    void an_entity_starts_from_events_of_earlier_releases() {
        EntityKit<Purse> purse = EntityKit.of(Purse::new, "p");
        purse.ask(new Purse.Add(1));

        purse.restartFromEvents(new Purse.FirstAdded(3), new AddedByNobody(5), new Purse.Added(7, "you"));

        assertThat(purse.state()).isEqualTo(new Purse.Money(312, 3));
        assertThat(purse.events()).hasSize(3).first().isEqualTo(new Purse.Added(300, "unknown"));
        assertThat(purse.ask(new Purse.Add(1)).reply()).isEqualTo(new Purse.Money(313, 4));
    }

    @Test
    void an_unreadable_event_is_named_in_the_failure_and_changes_nothing() {
        EntityKit<Purse> purse = EntityKit.of(Purse::new, "p");
        purse.ask(new Purse.Add(1));

        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() -> purse.restartFromEvents(new MoneyWithoutCoins(3)))
                .withMessage(
                        "Purse reads no event [Money], only [Added, Added@2]; give EntityKitTimeTest.MoneyWithoutCoins the"
                                + " name and version under which it was stored, with @Wire");

        assertThat(purse.state()).isEqualTo(new Purse.Money(1, 1));
    }

    @Test
    void a_state_whose_events_are_deleted_must_have_all_components() {
        EntityKit<Purse> purse = EntityKit.of(Purse::new, "p");

        purse.restartFromState(new Purse.Money(5, 2));
        assertThat(purse.ask(new Purse.Add(1)).reply()).isEqualTo(new Purse.Money(6, 3));

        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() -> purse.restartFromState(new MoneyWithoutCoins(5)))
                .withMessageContaining("lacks a component")
                .withMessageContaining("upcastState(...)");
    }

    /** An entity whose state was a plain string in an earlier release. */
    static final class Note extends DurableEntity<Note, Note.Text> {
        @Wire(version = 2)
        record Text(String title, String body) {}

        record Read() implements Request<Note, Text> {}

        Note() {
            super(new Text("", ""));
            on(Read.class, read -> reply(state()));
            upcastState(String.class, old -> new Text("untitled", old));
        }
    }

    @Test
    void an_entity_starts_from_a_state_of_an_earlier_release() {
        EntityKit<Note> note = EntityKit.of(Note::new, "n");

        note.restartFromState("milk");

        assertThat(note.ask(new Note.Read()).reply()).isEqualTo(new Note.Text("untitled", "milk"));
    }
}
