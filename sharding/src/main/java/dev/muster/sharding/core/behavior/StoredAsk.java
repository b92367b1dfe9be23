package dev.muster.sharding.core.behavior;

import dev.muster.membership.threads.ContextualFuture;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.core.delivery.WaitingRequests;
import dev.muster.sharding.foundation.codec.Cbor;
import dev.muster.sharding.foundation.codec.EncodedValue;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One of the {@link SentAsks} in the form in which its sender stores it for its next owner.
 *
 * @param target a hash of the receiver and the request's name
 * @param contents a hash of the request
 * @param reply null if the ask has failed with an unknown outcome
 */
record StoredAsk(long target, long contents, @Nullable Cbor reply) {
    private static final int VERSION = 1;
    private static final int MIN_BYTES = 2 * Long.BYTES;

    /** Returns the stored form of an ask without its reply. */
    static StoredAsk of(SentAsks.Ask ask) {
        EncodedValue request = ask.payload() instanceof EncodedValue encoded
                ? encoded
                : ask.receiver().encodeSentRequest(ask.payload());
        return new StoredAsk(
                WaitingRequests.idOf(ask.receiver().name() + " " + request.name() + " " + ask.receiverId()),
                WaitingRequests.idOf(request.name(), request.cbor().bytes()),
                null);
    }

    /** Returns the stored form of an ask that has ended. */
    static StoredAsk of(SentAsks.Ask ask, CompletableFuture<?> outcome) {
        StoredAsk request = of(ask);
        return outcome.isCompletedExceptionally()
                ? request
                : new StoredAsk(
                        request.target,
                        request.contents,
                        ask.receiver().encodeReply(ask.requestType(), outcome.join()));
    }

    /** Returns the outcome for an equal ask. */
    CompletableFuture<?> toOutcome(SentAsks.Ask ask) {
        String label = ask.receiver().name() + " [" + ask.receiverId() + "]";
        if (reply == null) {
            return ContextualFuture.failed(EntityException.of(
                    FailureReason.UNAVAILABLE,
                    RequestOutcome.UNKNOWN,
                    "An earlier run of this handler has sent this request to " + label + ", with an unknown outcome"));
        }
        try {
            return ContextualFuture.completed(
                    ask.receiver().decodeReply(ask.requestType(), reply).valueUnlessChanged());
        } catch (UnserializableMessage undecodable) {
            return ContextualFuture.failed(EntityException.of(
                    FailureReason.UNSERIALIZABLE,
                    RequestOutcome.APPLIED,
                    label + " has executed this request, but this node cannot decode the reply: "
                            + undecodable.getMessage()));
        }
    }

    static String encode(List<StoredAsk> asks) {
        FrameWriter out = new FrameWriter(VERSION).writeVarint(asks.size());
        for (StoredAsk ask : asks) {
            out.writeFixed64(ask.target).writeFixed64(ask.contents).writeVarint(ask.reply == null ? 0 : 1);
            if (ask.reply != null) {
                out.writeBytes(ask.reply.bytes());
            }
        }
        return Base64.getEncoder().encodeToString(out.toBytes());
    }

    static List<StoredAsk> decode(String text) {
        return new FrameReader(Base64.getDecoder().decode(text), VERSION)
                .readList(
                        Integer.MAX_VALUE,
                        MIN_BYTES,
                        in -> new StoredAsk(
                                in.readFixed64(),
                                in.readFixed64(),
                                in.readVarintAtMost(1) == 0 ? null : new Cbor(in.readBytes(in.remaining()))));
    }
}
