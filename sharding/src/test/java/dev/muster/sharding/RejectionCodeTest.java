package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entityapi.codec.Cbor;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullAndEmptySource;
import org.junit.jupiter.params.provider.ValueSource;

class RejectionCodeTest {
    private static final class Stock extends DurableEntity<Stock, Integer> {
        record Take(String item) implements Request<Stock, Void> {}

        Stock() {
            super(0);
            on(Take.class, take -> reject("%s is sold out", take.item()));
        }

        @SuppressWarnings("AnnotateFormatMethod") // As an application would write it.
        private Effect<Void> reject(String format, Object... values) {
            return reject(format.formatted(values));
        }
    }

    static final class Door extends DurableEntity<Door, Boolean> {
        record Enter() implements Request<Door, Void> {}

        record Queue() implements Request<Door, Void> {}

        record Open() implements Request<Door, Void> {}

        private final Waiting<Void> queue = new Waiting<>();

        Door() {
            super(false);
            on(Enter.class, enter -> state() ? done() : rejectWithCode("closed", "The door is closed."));
            on(Queue.class, request -> replyLater(queue));
            on(Open.class, open -> {
                queue.rejectAllWithCode("full", "The room is full.");
                return save(true).thenDone();
            });
        }
    }

    static final class Guest extends DurableEntity<Guest, String> {
        record Visit() implements Request<Guest, Void> {}

        Guest() {
            super("");
            on(
                    Visit.class,
                    visit -> save("out")
                            .thenSend(entity(Door.class, "front"), new Door.Enter())
                            .thenDone());
            onRejectedWithCode(
                    Door.Enter.class,
                    (enter, rejection) -> save(rejection.code().orElseThrow()).thenDone());
        }
    }

    private final EntityKit<Door> kit = EntityKit.of(Door::new, "front");

    @Test
    void a_rejection_has_its_code_and_its_unchanged_reason() {
        Outcome<Void> outcome = kit.ask(new Door.Enter());

        assertThat(outcome.rejectionCode()).contains("closed");
        assertThat(outcome.rejection()).contains("The door is closed.");
    }

    @Test
    void a_stored_rejection_keeps_its_code_after_a_restart() {
        kit.askOnce("k", new Door.Enter());
        kit.ask(new Door.Open());
        kit.restart();

        assertThat(kit.askOnce("k", new Door.Enter()).rejectionCode()).contains("closed");
    }

    @Test
    void a_deferred_rejection_has_its_code_with_and_without_a_key() {
        List<Outcome<Void>> waiting = List.of(kit.ask(new Door.Queue()), kit.askOnce("k", new Door.Queue()));

        kit.ask(new Door.Open());

        assertThat(waiting)
                .allSatisfy(outcome -> assertThat(outcome.rejectionCode()).contains("full"));
    }

    @Test
    void the_sender_of_an_outbox_message_gets_the_code() {
        EntityKit<Guest> guest = EntityKit.of(Guest::new, "ann");
        guest.ask(new Guest.Visit());

        guest.sent().get(0).fail(RequestRejected.withCode("closed", "The door is closed."));
        guest.advance(Duration.ZERO);

        assertThat(guest.state()).isEqualTo("closed");
    }

    @ParameterizedTest
    @NullAndEmptySource
    @ValueSource(strings = {"two words", "é", "a\n", "a\"b"})
    void a_malformed_code_is_refused(String code) {
        assertThatIllegalArgumentException().isThrownBy(() -> RequestRejected.withCode(code, "no"));
    }

    @Test
    void a_code_has_at_most_64_characters_and_every_length_survives_the_wire() {
        for (int length = 1; length <= 64; length++) {
            String code = "x".repeat(length);
            assertThat(FailureCodec.decode(FailureCodec.rejected(code, "no")).code())
                    .isEqualTo(code);
        }
        assertThatIllegalArgumentException().isThrownBy(() -> RequestRejected.withCode("x".repeat(65), "no"));
    }

    @Test
    void a_truncated_code_leaves_a_rejection_without_a_code() {
        byte[] value = FailureCodec.rejected("closed", "no").value().bytes();

        for (int length = 0; length < value.length; length++) {
            var reply = new EncodedReply(ReplyStatus.REJECTED, "no", new Cbor(Arrays.copyOf(value, length)));
            assertThat(FailureCodec.decode(reply)).isEqualTo(FailureCodec.decode(ReplyStatus.REJECTED, "no"));
        }
    }

    @Test
    void an_applications_own_overload_of_reject_is_still_chosen() {
        assertThat(EntityKit.of(Stock::new, "1").ask(new Stock.Take("milk")).rejection())
                .contains("milk is sold out");
    }
}
