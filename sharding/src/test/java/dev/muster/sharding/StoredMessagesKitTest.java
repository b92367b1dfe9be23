package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests outbox messages and reminders in the {@code EntityKit}. */
@Tag("extended")
class StoredMessagesKitTest {
    private final EntityKit<Payer> kit = EntityKit.of(Payer::new, "p");

    @Test
    void the_test_replies_for_the_receiver_and_the_reply_handler_writes_once() {
        kit.ask(new Payer.Take("purse", 20));
        Sent sent = kit.sent().get(0);
        assertThat(sent.type()).isEqualTo(Purse.class);
        assertThat(sent.request()).isEqualTo(new Purse.Withdraw(20));

        sent.reply(5L);
        assertThat(kit.ask(new Payer.Notes()).reply()).containsExactly("took 20, left 5");
        kit.restart();

        assertThat(kit.ask(new Payer.Notes()).reply()).containsExactly("took 20, left 5");
        assertThat(kit.sent()).hasSize(1);
    }

    @Test
    void a_rejection_reaches_the_rejection_handler() {
        kit.ask(new Payer.Take("purse", 20));

        kit.sent().get(0).fail(new RequestRejected("only 7 left"));

        assertThat(kit.ask(new Payer.Notes()).reply()).containsExactly("only 7 left");
    }

    @Test
    void an_unanswered_message_is_resent_even_after_a_restart() {
        kit.ask(new Payer.Pay("purse", 20));
        kit.restart();
        assertThat(kit.sent()).hasSize(1);

        kit.sent().get(0).fail(new Overloaded("later"));
        kit.advance(Duration.ofSeconds(1));

        assertThat(kit.sent()).hasSize(2);
        assertThat(kit.sent().get(1).request()).isEqualTo(new Purse.Deposit(20));
    }

    @Test
    void the_next_message_to_a_receiver_waits_for_the_reply_to_the_previous_one() {
        kit.ask(new Payer.Pay("purse", 1));
        kit.ask(new Payer.Pay("purse", 2));
        kit.ask(new Payer.Pay("other", 3));
        assertThat(kit.sent()).extracting(Sent::request).containsExactly(new Purse.Deposit(1), new Purse.Deposit(3));

        kit.sent().get(0).reply(1L);

        assertThat(kit.sent()).hasSize(3);
    }

    @Test
    void a_reminder_fires_in_virtual_time_across_restarts_and_passivation() {
        kit.ask(new Payer.Remember("milk", Duration.ofDays(30)));
        kit.restart();

        kit.advance(Duration.ofDays(30).minusMillis(1));
        assertThat(kit.state()).isEqualTo(List.of());
        kit.advance(Duration.ofMillis(1));

        assertThat(kit.state()).isEqualTo(List.of("milk"));
    }

    @Test
    void a_reminder_that_became_due_during_downtime_fires_once_afterward() {
        kit.restartAt(Instant.parse("2026-01-01T05:00:00Z"));
        kit.ask(new Payer.RememberDaily("papers"));
        kit.restartAt(Instant.parse("2026-01-04T07:00:00Z"));
        kit.advance(Duration.ZERO);
        assertThat(kit.state()).isEqualTo(List.of("papers"));

        kit.advance(Duration.ofHours(23));

        assertThat(kit.state()).isEqualTo(List.of("papers", "papers"));
    }

    @Test
    void a_failing_reminder_fires_again_after_30_seconds_without_delaying_the_others() {
        EntityKit<Alarm> alarm = EntityKit.of(Alarm::new, "a");
        alarm.ask(new Alarm.Set());

        assertThatExceptionOfType(EntityFailed.class).isThrownBy(() -> alarm.advance(Duration.ofSeconds(1)));
        alarm.advance(Duration.ofSeconds(29));
        assertThat(alarm.state()).isEqualTo(1L);
        alarm.advance(Duration.ofSeconds(1));

        assertThat(alarm.state()).isEqualTo(12L);
    }

    @Test
    void later_reminders_fire_in_order_although_earlier_ones_throw() {
        Programmable.Run broken = Programmable.run(self -> {
            throw new IllegalStateException("a bug");
        });
        try (ClusterKit cluster =
                ClusterKit.of(ClusterKit.application().entity(Programmable.class, Programmable::new), 1)) {
            cluster.entity(Programmable.class, "p")
                    .await(Programmable.run(self -> self.persist()
                            .remind("broken 1", Duration.ofMillis(1), broken)
                            .remind("tea", Duration.ofMillis(51), new Programmable.Note("tea"))
                            .remind("broken 2", Duration.ofMillis(101), broken)
                            .remind("lunch", Duration.ofMillis(151), new Programmable.Note("lunch"))
                            .remind("dinner", Duration.ofMillis(201), new Programmable.Note("dinner"))
                            .thenDone()));

            cluster.advance(Duration.ofSeconds(10));

            assertThat(cluster.state(Programmable.class, "p")).isEqualTo(List.of("tea", "lunch", "dinner"));
        }
    }

    @Test
    void invalid_reminders_and_messages_fail_with_the_reason() {
        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> EntityKit.of(Hasty::new, "h").ask(new Hasty.Go("every day")))
                .withMessageContaining("[every day] must be a cron expression with minute, hour");
        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> EntityKit.of(Hasty::new, "h").ask(new Hasty.Leave()))
                .withMessageContaining("forget() stores nothing new");
        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() -> EntityKit.of(Hasty::new, "h").ask(new Hasty.Mistake()))
                .withMessageContaining("Hasty has no request");
        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> EntityKit.of(Hasty::new, "h").ask(new Hasty.Twice()))
                .withMessageContaining("called persist(...) or save(...) more than once");
    }

    @Test
    void a_reply_handler_may_send_a_message_although_the_outbox_is_full() {
        EntityKit<Relay> full = EntityKit.of(Relay::new, "r");
        full.ask(new Relay.Begin(10_000));

        full.sent().get(0).reply(1L);
        full.advance(Duration.ZERO);

        assertThat(full.state()).isEqualTo(2L);
    }

    /** Appends a digit to its state for each reminder. The handler throws if 2 would be the first digit. */
    private static final class Alarm extends DurableEntity<Alarm, Long> {
        record Set() implements Request<Alarm, Void> {}

        record Ring(int digit) implements Request<Alarm, Void> {}

        Alarm() {
            super(0L);
            on(
                    Set.class,
                    set -> save(0L).remind("early", Duration.ofSeconds(1), new Ring(2))
                            .remind("late", Duration.ofSeconds(2), new Ring(1))
                            .thenDone());
            on(Ring.class, ring -> {
                if (state() == 0 && ring.digit() == 2) {
                    throw new IllegalStateException("too early");
                }
                return save(state() * 10 + ring.digit()).thenDone();
            });
        }
    }

    /** Sends deposits to many purses, and a further message for each reply. */
    private static final class Relay extends DurableEntity<Relay, Long> {
        record Begin(int many) implements Request<Relay, Void> {}

        Relay() {
            super(0L);
            on(Begin.class, begin -> {
                Persisted<Long> all = save(1L);
                for (int purse = 0; purse < begin.many(); purse++) {
                    all = all.thenSend(entity(Purse.class, "p" + purse), new Purse.Deposit(1));
                }
                return all.thenDone();
            });
            onReply(
                    Purse.Deposit.class,
                    (deposit, left) -> save(2L).thenSend(entity(Purse.class, "next"), new Purse.Withdraw(1))
                            .thenDone());
        }
    }

    /** An entity whose handlers each misuse the API in a different way. */
    private static final class Hasty extends DurableEntity<Hasty, Long> {
        record Go(String cron) implements Request<Hasty, Void> {}

        record Leave() implements Request<Hasty, Void> {}

        record Mistake() implements Request<Hasty, Void> {}

        record Twice() implements Request<Hasty, Void> {}

        Hasty() {
            super(0L);
            on(
                    Go.class,
                    go -> save(1L).remindEvery("r", go.cron(), java.time.ZoneOffset.UTC, go)
                            .thenDone());
            on(
                    Leave.class,
                    leave -> forget().remind("r", Duration.ofDays(1), leave).thenDone());
            on(
                    Mistake.class,
                    mistake -> save(1L).remind("r", Duration.ofDays(1), new Purse.Balance())
                            .thenDone());
            on(Twice.class, twice -> {
                save(1L).remind("r", Duration.ofDays(1), twice);
                return save(2L).thenDone();
            });
        }
    }
}
