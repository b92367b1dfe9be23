package dev.muster.entities.reference;

import dev.muster.entities.behavior.SentAsks;
import dev.muster.entities.behavior.StoredAsk;
import dev.muster.entities.foundation.request.PendingAsk;
import dev.muster.entities.foundation.request.RequestFailure;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.membership.threads.ContextualFuture;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnserializableMessage;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The outcome of an ask that a handler has sent before its write, on this node or on an earlier owner. */
record EarlyAsk(CompletableFuture<?> outcome) implements SentAsks.Result {
    private static final int VERSION = 1;
    private static final int MAX_MESSAGE_LENGTH = 1000;

    static EarlyAsk restore(SentAsks.Ask ask, StoredAsk stored) {
        return new EarlyAsk(decode(ask, stored));
    }

    @Override
    public boolean mayHaveEffect() {
        boolean wasRefused =
                findFailure() instanceof EntityException typed && typed.outcome() == RequestOutcome.NOT_APPLIED;
        return !wasRefused && !(outcome instanceof PendingAsk<?> pending && pending.isRead());
    }

    private @Nullable Throwable findFailure() {
        return outcome.isCompletedExceptionally()
                ? outcome.handle((reply, failure) -> failure).join()
                : null;
    }

    @Override
    public @Nullable StoredAsk toStored(SentAsks.Ask ask) {
        if (!outcome.isDone()) {
            return null;
        }
        Throwable failure = findFailure();
        return failure == null
                ? StoredAsk.of(ask).withOutcome(false, ask.receiver().encodeReply(ask.requestType(), outcome.join()))
                : StoredAsk.of(ask).withOutcome(true, encodeFailure(failure));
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

    private static EntityException decodeFailure(Cbor outcome) {
        FrameReader in = new FrameReader(outcome.bytes(), VERSION);
        FailureReason reason = FailureReason.valueOf(WireFields.readName(in));
        RequestOutcome effect = RequestOutcome.valueOf(WireFields.readName(in));
        String message = WireFields.readText(in);
        String code = WireFields.readName(in);
        return new RequestFailure(reason, effect, message, null, code.isEmpty() ? null : code).toException();
    }

    private static CompletableFuture<?> decode(SentAsks.Ask ask, StoredAsk stored) {
        if (stored.hasFailed()) {
            return ContextualFuture.failed(decodeFailure(stored.outcome()));
        }
        try {
            return ContextualFuture.completed(ask.receiver()
                    .decodeReply(ask.requestType(), stored.outcome())
                    .valueUnlessChanged());
        } catch (UnserializableMessage undecodable) {
            return ContextualFuture.failed(EntityException.of(
                    FailureReason.UNSERIALIZABLE,
                    RequestOutcome.APPLIED,
                    ask.receiver().name() + " [" + ask.receiverId()
                            + "] has executed this request, but this node cannot decode the reply: "
                            + undecodable.getMessage()));
        }
    }
}
