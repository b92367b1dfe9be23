package dev.muster.entities.foundation.request;

import static dev.muster.sharding.FailureReason.ENTITY_FAILED;
import static dev.muster.sharding.FailureReason.KEY_EXPIRED;
import static dev.muster.sharding.FailureReason.KEY_FROM_THE_FUTURE;
import static dev.muster.sharding.FailureReason.KEY_REUSED;
import static dev.muster.sharding.FailureReason.OVERLOADED;
import static dev.muster.sharding.FailureReason.OVERTAKEN;
import static dev.muster.sharding.FailureReason.REJECTED;
import static dev.muster.sharding.FailureReason.UNAVAILABLE;
import static dev.muster.sharding.FailureReason.UNSERIALIZABLE;
import static dev.muster.sharding.FailureReason.WRITE_FAILED;
import static dev.muster.sharding.RequestOutcome.NOT_APPLIED;
import static dev.muster.sharding.RequestOutcome.UNKNOWN;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.muster.entities.foundation.request.FailureCodec.ReturnCause;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Pins the bytes of failures. Stores and the nodes of other releases have them, so a row here must never change. */
class FailureCodecTest {
    private static final int VERSION = 2;
    private static final String MAY_HAVE_RUN = "010500";

    static List<Arguments> frozenReplies() {
        return List.of(
                arguments(plain(ReplyStatus.REJECTED), frame(1, "x"), REJECTED, NOT_APPLIED, null),
                arguments(FailureCodec.keyReused("x"), frame(1, "x", (byte) 1), KEY_REUSED, UNKNOWN, null),
                arguments(
                        FailureCodec.keyFromTheFuture("x"),
                        frame(1, "x", (byte) 2),
                        KEY_FROM_THE_FUTURE,
                        NOT_APPLIED,
                        null),
                arguments(plain(ReplyStatus.ENTITY_FAILED), frame(2, "x"), ENTITY_FAILED, UNKNOWN, null),
                arguments(plain(ReplyStatus.WRITE_FAILED), frame(3, "x"), WRITE_FAILED, UNKNOWN, null),
                arguments(plain(ReplyStatus.UNSERIALIZABLE), frame(4, "x"), UNSERIALIZABLE, UNKNOWN, null),
                arguments(plain(ReplyStatus.OVERLOADED), frame(5, "x"), OVERLOADED, NOT_APPLIED, null),
                arguments(
                        FailureCodec.evicted("T [a]", 7, false),
                        frame(MAY_HAVE_RUN, 5, "T [a] has more than 7 requests waiting for a deferred reply"),
                        OVERLOADED,
                        UNKNOWN,
                        null),
                arguments(
                        FailureCodec.evicted("T [a]", 7, true),
                        frame(MAY_HAVE_RUN, 5, "T [a] has more than 7 keyed requests waiting for a deferred reply"),
                        OVERLOADED,
                        UNKNOWN,
                        null),
                arguments(plain(ReplyStatus.NOT_OWNER), frame(6, "x"), UNAVAILABLE, NOT_APPLIED, null),
                arguments(
                        overtaken("x"),
                        frame("010d00", 6, "x; nothing was done, and later requests have gone ahead"),
                        OVERTAKEN,
                        NOT_APPLIED,
                        null),
                arguments(
                        EncodedReply.failure(ReplyStatus.NOT_OWNER, "x; nothing was done"),
                        frame(6, "x; nothing was done"),
                        UNAVAILABLE,
                        NOT_APPLIED,
                        null),
                arguments(plain(ReplyStatus.NOT_YET), frame(7, "x"), UNAVAILABLE, NOT_APPLIED, null),
                arguments(
                        returned(ReturnCause.STOPPED),
                        frame(MAY_HAVE_RUN, 7, "T [a] was stopped before it replied"),
                        UNAVAILABLE,
                        UNKNOWN,
                        null),
                arguments(
                        returned(ReturnCause.SUPERSEDED),
                        frame(MAY_HAVE_RUN, 7, "T [a] has received a later message"),
                        UNAVAILABLE,
                        UNKNOWN,
                        null),
                arguments(plain(ReplyStatus.FORGOTTEN), frame(8, "x"), KEY_EXPIRED, UNKNOWN, null),
                arguments(
                        FailureCodec.alreadyHandled(),
                        frame("010700", 8, "the message was already handled"),
                        KEY_EXPIRED,
                        UNKNOWN,
                        new InboxNotice.AlreadyHandled()),
                arguments(
                        FailureCodec.challenge(-42),
                        frame("010908ffffffffffffffd6", 8, "the receiver asks whether the message is still pending"),
                        KEY_EXPIRED,
                        UNKNOWN,
                        new InboxNotice.Challenge(-42)),
                arguments(
                        FailureCodec.refused(-42, "x"),
                        frame("010b08ffffffffffffffd6", 8, "refused by checkRequests(...): x"),
                        REJECTED,
                        NOT_APPLIED,
                        new InboxNotice.Refused(-42)));
    }

    @ParameterizedTest
    @MethodSource("frozenReplies")
    void a_failure_keeps_its_bytes_and_its_meaning(
            EncodedReply reply,
            byte[] frame,
            FailureReason reason,
            RequestOutcome outcome,
            @Nullable InboxNotice notice) {
        FrameWriter out = new FrameWriter(VERSION);
        WireFields.write(reply, out);

        assertThat(out.toBytes()).isEqualTo(frame);
        assertThat(decode(frame)).isEqualTo(new RequestFailure(reason, outcome, reply.text(), notice));
    }

    @ParameterizedTest
    @MethodSource("frozenReplies")
    void a_rejection_that_looks_like_a_marker_is_a_plain_rejection(EncodedReply imitated) {
        assertThat(decode(frame(1, imitated.text())))
                .isEqualTo(new RequestFailure(REJECTED, NOT_APPLIED, imitated.text(), null));
    }

    @Test
    void a_marker_survives_a_text_that_is_too_long() {
        String text = "x".repeat(5000);

        assertThat(FailureCodec.decode(overtaken(text)).reason()).isEqualTo(OVERTAKEN);
    }

    private static EncodedReply plain(ReplyStatus status) {
        return EncodedReply.failure(status, "x");
    }

    private static EncodedReply overtaken(String text) {
        return FailureCodec.overtaken(text);
    }

    private static EncodedReply returned(ReturnCause cause) {
        RequestDelivery parked = new RequestDelivery("T", "a", "request", ReplyTo.IGNORE);
        return FailureCodec.returned(parked, cause);
    }

    private static byte[] frame(int status, String text, byte... value) {
        return frame("00", status, text, value);
    }

    /** Builds a frame without the codec. Each length fits into one byte. */
    private static byte[] frame(String extensionsInHex, int status, String text, byte... value) {
        return ByteBuffer.allocate(4 + extensionsInHex.length() / 2 + text.length() + value.length)
                .put((byte) VERSION)
                .put(HexFormat.of().parseHex(extensionsInHex))
                .put((byte) status)
                .put((byte) text.length())
                .put(text.getBytes(US_ASCII))
                .put((byte) value.length)
                .put(value)
                .array();
    }

    private static RequestFailure decode(byte[] frame) {
        return FailureCodec.decode(WireFields.readReply(new FrameReader(frame, VERSION)));
    }
}
