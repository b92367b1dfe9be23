package dev.muster.sharding;

import static dev.muster.sharding.Programmable.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.muster.sharding.Programmable.Note;
import dev.muster.sharding.Programmable.Run;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Limits and extreme values of reminders, keys and outboxes, in virtual time. */
@Tag("extended")
class DeliveryLimitsTest {
    private static final String HALF_PAIR = "gift \uD83C";

    private final EntityKit<Programmable> kit = EntityKit.of(Programmable::new, "kit");

    @Test
    void a_reminder_never_fires_a_fraction_of_a_millisecond_early() {
        kit.ask(run(self -> self.persist()
                .remind("r", Duration.ofNanos(1_500_000), new Note("fired"))
                .thenDone()));

        kit.advance(Duration.ofNanos(1_499_999));
        assertThat(kit.events()).isEmpty();

        kit.advance(Duration.ofMillis(1));
        assertThat(kit.events()).hasSize(1);
    }

    @Test
    void extreme_reminder_times_mean_now_and_never() {
        kit.ask(run(self -> self.persist()
                .remind("forever", ChronoUnit.FOREVER.getDuration(), new Note("never"))
                .remindAt("max", Instant.MAX, new Note("never"))
                .remind("negative", Duration.ofSeconds(Long.MIN_VALUE), new Note("now"))
                .remindAt("min", Instant.MIN, new Note("now"))
                .thenDone()));

        kit.advance(Duration.ofDays(365_000));

        assertThat(kit.state()).isEqualTo(List.of("now", "now"));
    }

    @Test
    void the_firing_reminder_does_not_count_against_the_limit() {
        Run replace = run(self -> self.persist()
                .remind("successor", Duration.ofSeconds(1), new Note("fired"))
                .thenDone());
        kit.ask(run(self -> remindLater(self, 999)
                .remind("first", Duration.ofSeconds(1), replace)
                .thenDone()));

        kit.advance(Duration.ofSeconds(2));

        assertThat(kit.state()).isEqualTo(List.of("fired"));
    }

    @Test
    void a_write_that_cancels_a_reminder_can_add_one_at_the_limit() {
        kit.ask(run(self -> remindLater(self, 1000).thenDone()));
        Function<Programmable, Persisted<List<String>>> add =
                self -> self.persist().remind("new", Duration.ZERO, new Note("fired"));
        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> kit.ask(run(self -> add.apply(self).thenDone())))
                .withMessageContaining("may have at most 1000 reminders");

        kit.ask(run(self -> add.apply(self).cancelReminder("later-0").thenDone()));
        kit.advance(Duration.ZERO);

        assertThat(kit.state()).isEqualTo(List.of("fired"));
    }

    @Test
    void a_key_with_an_unpaired_surrogate_is_rejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> kit.askOnce(HALF_PAIR, new Note("")))
                .withMessageContaining("the key of a request must be Unicode");
    }

    @Test
    void a_reminder_name_with_an_unpaired_surrogate_is_rejected() {
        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> kit.ask(run(self -> self.persist()
                        .remind(HALF_PAIR, Duration.ZERO, new Note(""))
                        .thenDone())))
                .withMessageContaining("the name of a reminder must be Unicode");
    }

    @Test
    void a_long_rejection_is_stored_without_cutting_a_character() {
        String prefix = "x".repeat(1999);
        Run rejected = run(self -> self.reject(prefix + "\uD83C\uDF81"));
        kit.askOnce("key", rejected);

        assertThat(kit.askOnce("key", rejected).rejection()).hasValue(prefix);
    }

    @Test
    void the_kit_rejects_a_request_when_the_outbox_is_full_and_stays_usable() {
        kit.ask(run(self ->
                self.send("other", Collections.nCopies(10_000, new Note(""))).thenDone()));
        kit.ask(run(self -> self.send("other", List.of(new Note(""))).thenDone()));

        assertThatExceptionOfType(NotOwner.class)
                .isThrownBy(() -> kit.ask(run(self -> self.note("lost")
                        .thenSend(self.other("other"), new Note(""))
                        .thenDone())))
                .withMessageContaining("its outbox has 10001 unanswered messages");

        kit.ask(new Note("stored"));
        assertThat(kit.state()).isEqualTo(List.of("stored"));
    }

    @Test
    void the_kit_backs_off_from_a_reply_handler_that_throws() {
        AtomicBoolean isFixed = new AtomicBoolean();
        Run message = run(receiver -> receiver.done())
                .whenAnswered(self -> isFixed.get() ? self.note("handled").thenDone() : null);
        kit.ask(run(self -> self.send("other", List.of(message)).thenDone()));
        kit.sent().get(0).reply(null);
        assertThatExceptionOfType(EntityFailed.class).isThrownBy(() -> kit.advance(Duration.ZERO));
        kit.ask(new Note("still serving"));

        isFixed.set(true);
        kit.advance(Duration.ofSeconds(1));
        kit.advance(Duration.ZERO);

        assertThat(kit.state()).isEqualTo(List.of("still serving", "handled"));
    }

    @Test
    void a_plain_write_drops_expired_keys() {
        kit.askOnce("key", new Note("first"));
        kit.advance(Duration.ofHours(26));

        kit.ask(new Note("plain"));

        kit.askOnce("key", new Note("same key, new request"));
        assertThat(kit.events()).hasSize(3);
    }

    private static Persisted<List<String>> remindLater(Programmable self, int count) {
        Persisted<List<String>> write = self.persist();
        IntStream.range(0, count)
                .forEach(index -> write.remind("later-" + index, Duration.ofDays(1), new Note("later")));
        return write;
    }
}
