package dev.muster.sharding.core.behavior;

import dev.muster.membership.threads.ContextualFuture;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.core.delivery.WaitingRequests;
import dev.muster.sharding.foundation.codec.Cbor;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.protocol.TypeProtocol;
import dev.muster.sharding.foundation.request.RequestFailure;
import dev.muster.sharding.foundation.request.RequestFingerprint;
import dev.muster.sharding.foundation.request.WireFields;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One of the {@link SentAsks} in the form in which it reaches its sender's next owner.
 *
 * @param target a hash of the receiver and the request's name
 * @param contents a hash of the request's value
 * @param outcome the encoded reply or failure
 */
record StoredAsk(long target, long contents, boolean hasFailed, Cbor outcome) {
    private static final int VERSION = 1;
    private static final int MIN_BYTES = 2 * Long.BYTES;
    private static final int MAX_MESSAGE_LENGTH = 1000;

    /** Returns the stored form of an ask without its outcome. */
    static StoredAsk of(SentAsks.Ask ask) {
        TypeProtocol receiver = ask.receiver();
        EncodedValue request = receiver.encodeRequestCanonically(
                ask.payload() instanceof EncodedValue encoded ? receiver.decodeRequest(encoded) : ask.payload());
        return new StoredAsk(
                WaitingRequests.idOf(receiver.name() + " " + request.name() + " " + ask.receiverId()),
                RequestFingerprint.Hash.of(request).content(),
                false,
                Cbor.EMPTY);
    }

    /** Returns the stored form of an ask that has ended. */
    static StoredAsk of(SentAsks.Ask ask, CompletableFuture<?> ended) {
        StoredAsk request = of(ask);
        Throwable failure = ended.handle((reply, thrown) -> thrown).join();
        Cbor outcome =
                failure == null ? ask.receiver().encodeReply(ask.requestType(), ended.join()) : encodeFailure(failure);
        return new StoredAsk(request.target, request.contents, failure != null, outcome);
    }

    /** A timeout keeps its outcome, but not its class, because that describes the node which has waited. */
    private static Cbor encodeFailure(Throwable failure) {
        EntityException typed = failure instanceof EntityException known ? known : null;
        FailureReason reason =
                typed == null || typed.reason() == FailureReason.TIMEOUT ? FailureReason.UNAVAILABLE : typed.reason();
        return new Cbor(new FrameWriter(VERSION)
                .writeString(reason.name())
                .writeString((typed == null ? RequestOutcome.UNKNOWN : typed.outcome()).name())
                .writeString(Unicode.truncate(String.valueOf(failure.getMessage()), MAX_MESSAGE_LENGTH))
                .writeString(
                        failure instanceof RequestRejected rejected
                                ? rejected.code().orElse("")
                                : "")
                .toBytes());
    }

    private EntityException decodeFailure() {
        FrameReader in = new FrameReader(outcome.bytes(), VERSION);
        FailureReason reason = FailureReason.valueOf(WireFields.readName(in));
        RequestOutcome effect = RequestOutcome.valueOf(WireFields.readName(in));
        String message = WireFields.readText(in);
        String code = WireFields.readName(in);
        return new RequestFailure(reason, effect, message, null, code.isEmpty() ? null : code).toException();
    }

    /** Returns the outcome for an equal ask. */
    CompletableFuture<?> toOutcome(SentAsks.Ask ask) {
        if (hasFailed) {
            return ContextualFuture.failed(decodeFailure());
        }
        try {
            return ContextualFuture.completed(
                    ask.receiver().decodeReply(ask.requestType(), outcome).valueUnlessChanged());
        } catch (UnserializableMessage undecodable) {
            return ContextualFuture.failed(EntityException.of(
                    FailureReason.UNSERIALIZABLE,
                    RequestOutcome.APPLIED,
                    ask.receiver().name() + " [" + ask.receiverId()
                            + "] has executed this request, but this node cannot decode the reply: "
                            + undecodable.getMessage()));
        }
    }

    static String encode(List<StoredAsk> asks) {
        FrameWriter out = new FrameWriter(VERSION).writeVarint(asks.size());
        for (StoredAsk ask : asks) {
            out.writeFixed64(ask.target).writeFixed64(ask.contents).writeVarint(ask.hasFailed ? 1 : 0);
            out.writeBytes(ask.outcome.bytes());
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
                                in.readVarintAtMost(1) == 1,
                                new Cbor(in.readBytes(in.remaining()))));
    }
}
