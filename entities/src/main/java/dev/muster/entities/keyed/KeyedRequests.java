package dev.muster.entities.keyed;

import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.HandlerRegistry;
import dev.muster.entities.delivery.ArchiveLookup;
import dev.muster.entities.delivery.DeliveryState;
import dev.muster.entities.delivery.ReplyRetention;
import dev.muster.entities.delivery.StoredReply;
import dev.muster.entities.foundation.request.DeliveryKey;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.membership.wire.Pure;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides what happens to a copy of a keyed request, which has an idempotency key or comes from an outbox. The first
 * row that applies decides, and that order is what makes a request take effect once.
 *
 * <pre>
 * the first copy                       is known to          and this copy
 * has just ended                       RecentOutcomes       gets its outcome
 * is waiting for a deferred reply      the instance         joins it
 * has a stored reply or a start mark   DeliveryState        gets that
 * has an archived reply                ReplyArchive         gets that reply
 * may have been forgotten              DeliveryState        fails, or its sender is challenged
 * has a reply that was never stored    UnstoredReplies      makes the instance store that reply
 * is unknown                                                runs the handler, unless the archive is full
 * </pre>
 *
 * <p>The first row, {@link #getsOutcomeOf}, applies as soon as a copy leaves the mailbox, because it needs no instance.
 * {@link #decide} applies the others at the copy's turn. A copy never meets a running handler or a write in progress,
 * because it waits for them. Another request or caller that reuses an idempotency key is rejected. Thread safe.
 */
@Pure
public record KeyedRequests(TypeProtocol protocol) {
    /** The first copy of a request. */
    public record Original(KeyedRequestId id, @Nullable DeliveryKey key, Class<?> requestType) {
        public static Original of(RequestDelivery delivery, Class<?> requestType) {
            return new Original(Objects.requireNonNull(KeyedRequestId.of(delivery)), delivery.key(), requestType);
        }
    }

    /** What is known about the key of a copy. The parked request may be another message from the same outbox. */
    public record Records(
            @Nullable Original parked,
            @Nullable DeliveryState stored,
            ArchiveLookup archived,
            @Nullable Original unstored) {}

    /** An {@link Answer} or an {@link Action}. */
    public sealed interface Verdict {}

    /** An answer without a handler. It has the stored reply whose key the copy has reused, if that is why it is refused. */
    public record Answer(EncodedReply reply, @Nullable StoredReply reused) implements Verdict {
        public Answer(EncodedReply reply) {
            this(reply, null);
        }
    }

    public enum Action implements Verdict {
        JOIN_PARKED,
        STORE_REPLY,
        RUN_HANDLER
    }

    /**
     * Returns whether a request is a copy of one that has just ended.
     *
     * @param isQueuePassed whether the requests that were queued at that time have had their turn. After that, only
     *     an attempt of the same call is a copy, because another caller has chosen to try again
     */
    public boolean getsOutcomeOf(Original ended, boolean isQueuePassed, RequestDelivery copy) {
        if (!(copy.key() instanceof IdempotencyKey key && ended.key() instanceof IdempotencyKey first)) {
            return true;
        }
        return (!isQueuePassed || key.equals(first)) && isRetry(ended, first, key, copy);
    }

    /**
     * Returns the refusal of a request that reuses the key of one that has just succeeded, or null. It may be a retry that
     * has changed, and would run again if that success was an erasure. A process compares its starts itself.
     */
    public @Nullable EncodedReply findRefusalAfter(Original succeeded, boolean isQueuePassed, RequestDelivery copy) {
        return copy.key() instanceof IdempotencyKey key
                        && succeeded.key() instanceof IdempotencyKey first
                        && (!isQueuePassed || key.firstTriedMillis() == first.firstTriedMillis())
                        && (key.hasOtherCallerThan(first)
                                || (!protocol.startsProcess(copy.request()) && !isRetry(succeeded, first, key, copy)))
                ? keyReused(copy, key)
                : null;
    }

    private boolean isRetry(Original ended, IdempotencyKey first, IdempotencyKey key, RequestDelivery copy) {
        String name = copy.request() instanceof EncodedValue encoded
                ? EntitySchema.stripVersion(encoded.name())
                : WireNames.nameOf(copy.request().getClass());
        return !key.hasOtherCallerThan(first)
                && protocol.isSameRequest(name, ended.requestType())
                && hasSameContent(first, key, copy.request());
    }

    /** Decides at the turn of a copy, whose decoded form is {@code request}. */
    public Verdict decide(
            RequestDelivery copy, Object request, Records known, HandlerRegistry handlers, long nowMillis) {
        long number = copy.key() instanceof OutboxMessageKey key ? key.number() : 0;
        Original parked = known.parked();
        if (parked != null && number <= parked.id().number()) {
            return number < parked.id().number()
                    ? new Answer(FailureCodec.alreadyHandled())
                    : unlessReused(
                            Action.JOIN_PARKED,
                            parked.key(),
                            WireNames.nameOf(parked.requestType()),
                            copy,
                            request,
                            handlers);
        }
        DeliveryState stored = known.stored();
        if (copy.key() instanceof IdempotencyKey key) {
            StoredReply reply = stored == null ? null : stored.findStoredReply(key);
            reply = reply == null ? known.archived().reply() : reply;
            if (reply != null) {
                Verdict first = answerWith(reply.answer(), known);
                return first.equals(unlessReused(first, reply.key(), reply.requestName(), copy, request, handlers))
                        ? first
                        : new Answer(keyReused(copy, key), reply);
            }
            if (key.isForRejoin() && !handlers.isRepeatedStart(request)) {
                return new Answer(EncodedReply.failure(
                        ReplyStatus.FORGOTTEN, copy.label() + " has finished and was erased before it could reply"));
            }
            // This check precedes the next one, whose rejection would imply that the request has never run.
            boolean mayHaveRun = known.archived().mayHaveRun() || (stored != null && stored.mayHaveForgotten(key));
            if (mayHaveRun && !handlers.isRepeatedStart(request)) {
                return new Answer(EncodedReply.failure(
                        ReplyStatus.FORGOTTEN,
                        copy.label() + " has no reply for the idempotency key [" + key.text()
                                + "], which has been used or is too old to check, so this request may have run"));
            }
            if (key.effectiveFirstTriedMillis() > nowMillis + DeliveryTracker.MAX_CLOCK_SKEW.toMillis()) {
                return new Answer(
                        FailureCodec.keyFromTheFuture(
                                copy.label() + " received the idempotency key [" + key.text()
                                        + "] with a timestamp in the future: the clocks of the nodes differ by more than a minute"));
            }
            if (!handlers.admitKeyedRequest(request, key.effectiveFirstTriedMillis())) {
                return forgotten(copy, key, "has been erased since");
            }
        } else if (copy.key() instanceof OutboxMessageKey key && stored != null) {
            EncodedReply reply = stored.findReplyIfDuplicate(key);
            if (reply != null) {
                return answerWith(reply, known);
            }
        }
        Original unstored = known.unstored();
        if (unstored == null && known.archived().isFull()) {
            return new Answer(EncodedReply.failure(
                    ReplyStatus.OVERLOADED,
                    copy.label() + " remembers " + ReplyRetention.MAX_ARCHIVED_KEYS + " idempotency keys, and takes no"
                            + " new one until some have expired; spread the requests over more entities, or shorten"
                            + " muster.once.remember"));
        }
        return unstored == null
                ? Action.RUN_HANDLER
                : unlessReused(
                        Action.STORE_REPLY,
                        unstored.key(),
                        WireNames.nameOf(unstored.requestType()),
                        copy,
                        request,
                        handlers);
    }

    /** A start mark gives way to the real reply, if that was given but never stored. */
    private static Verdict answerWith(EncodedReply stored, Records known) {
        return known.unstored() != null && FailureCodec.isStartMark(stored) ? Action.STORE_REPLY : new Answer(stored);
    }

    private static Verdict forgotten(RequestDelivery copy, IdempotencyKey key, String reason) {
        return new Answer(EncodedReply.failure(
                ReplyStatus.FORGOTTEN,
                copy.label() + " " + reason + " the first attempt with the idempotency key [" + key.text()
                        + "], so it is not known whether this request has run"));
    }

    /** A repeated start of a process may have another content, because the process itself compares the plans. */
    private Verdict unlessReused(
            Verdict verdict,
            @Nullable DeliveryKey firstKey,
            String firstName,
            RequestDelivery copy,
            Object request,
            HandlerRegistry handlers) {
        if (!(firstKey instanceof IdempotencyKey first && copy.key() instanceof IdempotencyKey key)) {
            return verdict;
        }
        boolean isRetry = !key.hasOtherCallerThan(first)
                && protocol.isSameRequest(firstName, request.getClass())
                && (hasSameContent(first, key, request) || handlers.isRepeatedStart(request));
        return isRetry ? verdict : new Answer(keyReused(copy, key));
    }

    /** The text is the same for every difference, so that it reveals nothing about the first request. */
    private static EncodedReply keyReused(RequestDelivery copy, IdempotencyKey key) {
        return FailureCodec.keyReused(copy.label() + " has already used the idempotency key [" + key.text()
                + "] for another request or caller. That request may have taken effect");
    }

    private boolean hasSameContent(IdempotencyKey first, IdempotencyKey key, Object request) {
        return !key.hasOtherContentThan(first)
                || Objects.requireNonNull(first.fingerprint()).isOfEarlierForm(protocol, request);
    }
}
