package dev.muster.entities.foundation.request;

import static dev.muster.sharding.RequestOutcome.NOT_APPLIED;
import static dev.muster.sharding.RequestOutcome.UNKNOWN;

import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.spi.RejectionCodes;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Translates between typed failures and their form on the wire and in the store: a status, a text, a value and extensions.
 * No other class may interpret these. No text has a meaning.
 *
 * <p>The value of a rejection with a code is the byte {@code CODED}, the length of the code, and the code in ASCII. A stored
 * one may have padding after that. The first byte is {@code CODED_AND_APPLIED} instead if the request has taken effect, as
 * the run of an undone workflow has.
 */
public final class FailureCodec {
    private static final byte KEY_REUSED = 1;
    private static final byte KEY_FROM_THE_FUTURE = 2;
    private static final byte CODED = 3;
    private static final byte CODED_AND_APPLIED = 4;
    private static final int CODE_OFFSET = 2;

    private static final String REFUSED = "refused by checkRequests(...): ";

    private static final Extensions MAY_HAVE_RUN =
            Extensions.of(Extension.required(EncodedReply.MAY_HAVE_RUN, out -> {}));

    /** Why a request whose handler has run and deferred its reply is returned to its sender for a retry. */
    public enum ReturnCause {
        STOPPED("was stopped before it replied"),
        SUPERSEDED("has received a later message");

        private final String text;

        ReturnCause(String text) {
            this.text = text;
        }
    }

    /** The reason with which an outbox message is rejected when an operator discards it. */
    public static final String DISCARDED = "discarded by an operator";

    /** The code with which an outbox message is rejected if it has been handled, and its reply was lost. */
    public static final String REPLY_LOST = "reply-lost";

    private static final String LOST_REPLY_TEXT =
            "the request has started a pipe, and its deferred reply was lost; the outcome is unknown";

    private static final String RETIRED_START = "the entity type ";
    private static final String RETIRED_END = " is retired";

    private FailureCodec() {}

    /** Returns the reason with which an outbox message to a retired entity type is rejected. */
    public static String retiredReason(String typeName) {
        return RETIRED_START + typeName + RETIRED_END;
    }

    /** Returns whether Muster has rejected an outbox message with this reason in place of its receiver. */
    public static boolean isUndeliveredReason(String reason) {
        return reason.equals(DISCARDED) || (reason.startsWith(RETIRED_START) && reason.endsWith(RETIRED_END));
    }

    /** Encodes a handler's rejection. */
    public static EncodedReply rejected(@Nullable String code, String text) {
        return rejected(code, text, false);
    }

    /** Encodes a rejection. Only one with a code can state that the request has taken effect. */
    public static EncodedReply rejected(@Nullable String code, String text, boolean isApplied) {
        if (code == null) {
            return EncodedReply.failure(ReplyStatus.REJECTED, text);
        }
        ByteBuffer value = ByteBuffer.allocate(CODE_OFFSET + code.length())
                .put(isApplied ? CODED_AND_APPLIED : CODED)
                .put((byte) code.length())
                .put(code.getBytes(StandardCharsets.US_ASCII));
        return new EncodedReply(ReplyStatus.REJECTED, text, new Cbor(value.array()));
    }

    /** Returns the code in the value of a rejection, or null if it has none or a malformed one. */
    public static @Nullable String decodeCode(Cbor value) {
        byte[] bytes = value.bytes();
        if (bytes.length <= CODE_OFFSET || (bytes[0] != CODED && bytes[0] != CODED_AND_APPLIED)) {
            return null;
        }
        int length = Byte.toUnsignedInt(bytes[1]);
        if (length > bytes.length - CODE_OFFSET) {
            return null;
        }
        String code = new String(bytes, CODE_OFFSET, length, StandardCharsets.US_ASCII);
        return RejectionCodes.isValid(code) ? code : null;
    }

    /** Returns whether the value of a rejection states that the request has taken effect. */
    public static boolean isApplied(Cbor value) {
        return decodeCode(value) != null && value.bytes()[0] == CODED_AND_APPLIED;
    }

    /**
     * Returns the <em>start mark</em> of a keyed request that starts a pipe and defers its reply. The mark is a provisional
     * stored reply, which the real one replaces. A copy gets it only if the entity has lost the parked request.
     */
    public static EncodedReply startMark(DeliveryKey key) {
        EncodedReply failure = key instanceof OutboxMessageKey
                ? rejected(REPLY_LOST, LOST_REPLY_TEXT) // An outbox resends a message after any other failure.
                : EncodedReply.failure(ReplyStatus.FORGOTTEN, LOST_REPLY_TEXT);
        return new EncodedReply(failure.status(), failure.text(), failure.value(), MAY_HAVE_RUN);
    }

    /** Returns the rejection of an outbox message that has been handled, if an erasure has left it without a reply. */
    public static EncodedReply lostToErasure() {
        EncodedReply failure =
                rejected(REPLY_LOST, "the receiver was erased before its reply arrived; the outcome is unknown");
        return new EncodedReply(failure.status(), failure.text(), failure.value(), MAY_HAVE_RUN);
    }

    /** Returns whether a stored reply is a {@link #startMark}. */
    public static boolean isStartMark(EncodedReply stored) {
        return stored.extensions().find(EncodedReply.MAY_HAVE_RUN) != null;
    }

    public static EncodedReply keyReused(String text) {
        return new EncodedReply(ReplyStatus.REJECTED, text, new Cbor(new byte[] {KEY_REUSED}));
    }

    public static EncodedReply keyFromTheFuture(String text) {
        return new EncodedReply(ReplyStatus.REJECTED, text, new Cbor(new byte[] {KEY_FROM_THE_FUTURE}));
    }

    /** Encodes {@link InboxNotice.AlreadyHandled}. */
    public static EncodedReply alreadyHandled() {
        return notice("the message was already handled", Extension.required(EncodedReply.ALREADY_HANDLED, out -> {}));
    }

    /** Encodes {@link InboxNotice.Challenge}. */
    public static EncodedReply challenge(long token) {
        return notice(
                "the receiver asks whether the message is still pending",
                Extension.required(EncodedReply.CHALLENGE, out -> out.writeFixed64(token)));
    }

    /** Encodes {@link InboxNotice.Refused}. */
    public static EncodedReply refused(long token, String reason) {
        return notice(REFUSED + reason, Extension.required(EncodedReply.REFUSAL, out -> out.writeFixed64(token)));
    }

    private static EncodedReply notice(String text, Extension notice) {
        return new EncodedReply(ReplyStatus.FORGOTTEN, text, Cbor.EMPTY, Extensions.of(notice));
    }

    /** Returns whether the description of a message's last failure is that of {@link InboxNotice.Refused}. */
    public static boolean describesRefusal(String description) {
        return description.contains(REFUSED);
    }

    /** Encodes the failure of a parked request that has to make room for a newer one. */
    public static EncodedReply evicted(String entityLabel, int limit, boolean isKeyed) {
        String text = entityLabel + " has more than " + limit + (isKeyed ? " keyed" : "")
                + " requests waiting for a deferred reply";
        return new EncodedReply(ReplyStatus.OVERLOADED, text, Cbor.EMPTY, MAY_HAVE_RUN);
    }

    /** Encodes the refusal of a request that must not be sent again, because later ones have gone ahead. */
    public static EncodedReply overtaken(String text) {
        return new EncodedReply(
                ReplyStatus.NOT_OWNER,
                text + "; nothing was done, and later requests have gone ahead",
                Cbor.EMPTY,
                Extensions.of(Extension.required(EncodedReply.OVERTAKEN, out -> {})));
    }

    /** Encodes the end of an attempt whose request keeps its place in the entity's queue until the next one. */
    public static EncodedReply positionReserved(String text) {
        return new EncodedReply(
                ReplyStatus.NOT_OWNER,
                text,
                Cbor.EMPTY,
                Extensions.of(Extension.optional(EncodedReply.POSITION_RESERVED, out -> {})));
    }

    static boolean isPositionReserved(EncodedReply reply) {
        return reply.extensions().find(EncodedReply.POSITION_RESERVED) != null;
    }

    /** Returns a parked request to its sender for a retry. */
    public static EncodedReply returned(RequestDelivery parked, ReturnCause cause) {
        return new EncodedReply(ReplyStatus.NOT_YET, parked.label() + " " + cause.text, Cbor.EMPTY, MAY_HAVE_RUN);
    }

    /** Encodes why a parked request is about to time out. The caller waits for its timeout, and adds this to the message. */
    public static EncodedReply timeoutCause(String clause) {
        return new EncodedReply(
                ReplyStatus.NOT_YET,
                clause,
                Cbor.EMPTY,
                MAY_HAVE_RUN.with(Extension.optional(EncodedReply.EXPLAINS_TIMEOUT, out -> {})));
    }

    public static boolean isTimeoutCause(EncodedReply reply) {
        return reply.extensions().find(EncodedReply.EXPLAINS_TIMEOUT) != null;
    }

    /** Decodes a reply that is not a success. */
    public static RequestFailure decode(EncodedReply reply) {
        return decode(reply.status(), reply.text(), reply.value(), reply.extensions());
    }

    /** Decodes a failure that has not left this node, and whose text has therefore not been shortened. */
    public static RequestFailure decode(ReplyStatus status, String text) {
        return decode(status, text, Cbor.EMPTY, Extensions.NONE);
    }

    private static RequestFailure decode(ReplyStatus status, String text, Cbor value, Extensions extensions) {
        RequestOutcome unlessParked = unknownIf(extensions.find(EncodedReply.MAY_HAVE_RUN) != null);
        return switch (status) {
            case SUCCESS -> throw new AssertionError("SUCCESS is not a failure: " + text);
            case REJECTED ->
                new RequestFailure(
                        decodeRejection(value),
                        isApplied(value)
                                ? RequestOutcome.APPLIED
                                : decodeRejection(value) == FailureReason.KEY_REUSED ? UNKNOWN : unlessParked,
                        text,
                        null,
                        decodeCode(value));
            case ENTITY_FAILED -> new RequestFailure(FailureReason.ENTITY_FAILED, UNKNOWN, text, null);
            case WRITE_FAILED -> new RequestFailure(FailureReason.WRITE_FAILED, UNKNOWN, text, null);
            case UNSERIALIZABLE -> new RequestFailure(FailureReason.UNSERIALIZABLE, UNKNOWN, text, null);
            case OVERLOADED -> new RequestFailure(FailureReason.OVERLOADED, unlessParked, text, null);
            case NOT_OWNER, NOT_YET ->
                new RequestFailure(
                        extensions.find(EncodedReply.OVERTAKEN) != null
                                ? FailureReason.OVERTAKEN
                                : FailureReason.UNAVAILABLE,
                        unlessParked,
                        text,
                        null);
            case FORGOTTEN -> decodeForgotten(text, extensions);
        };
    }

    private static RequestOutcome unknownIf(boolean mayHaveRun) {
        return mayHaveRun ? UNKNOWN : NOT_APPLIED;
    }

    private static FailureReason decodeRejection(Cbor value) {
        return switch (value.size() == 1 ? value.bytes()[0] : 0) {
            case KEY_REUSED -> FailureReason.KEY_REUSED;
            case KEY_FROM_THE_FUTURE -> FailureReason.KEY_FROM_THE_FUTURE;
            default -> FailureReason.REJECTED;
        };
    }

    private static RequestFailure decodeForgotten(String text, Extensions extensions) {
        FrameReader refusal = extensions.find(EncodedReply.REFUSAL);
        if (refusal != null) {
            return new RequestFailure(
                    FailureReason.REJECTED, NOT_APPLIED, text, new InboxNotice.Refused(refusal.readFixed64()));
        }
        FrameReader challenge = extensions.find(EncodedReply.CHALLENGE);
        InboxNotice notice = challenge != null
                ? new InboxNotice.Challenge(challenge.readFixed64())
                : extensions.find(EncodedReply.ALREADY_HANDLED) != null ? new InboxNotice.AlreadyHandled() : null;
        return new RequestFailure(FailureReason.KEY_EXPIRED, UNKNOWN, text, notice);
    }
}
