package dev.muster.sharding.core.entity;

import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.core.behavior.DeliveryTracker;
import dev.muster.sharding.core.delivery.Outbox;
import dev.muster.sharding.core.keyed.KeyedRequestId;
import dev.muster.sharding.core.keyed.KeyedRequests;
import dev.muster.sharding.core.keyed.ParkedRequest;
import dev.muster.sharding.core.keyed.UnstoredReplies;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.codec.ReleaseMismatchException;
import dev.muster.sharding.foundation.codec.ShardingStats;
import dev.muster.sharding.foundation.request.FailureCodec;
import dev.muster.sharding.foundation.request.OutboxMessageKey;
import dev.muster.sharding.foundation.request.ReplyStatus;
import dev.muster.sharding.foundation.request.RequestDelivery;
import dev.muster.sharding.foundation.request.SettlementQueryKey;
import dev.muster.sharding.foundation.request.WatchKey;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a request reaches an entity's handler. Checks the node lease, decodes the request, and answers
 * duplicates from the delivery state. There is one for each entity type; thread safe.
 */
final class RequestAdmission {
    private final EntityTypeContext typeContext;
    private final ShardingStats counters;
    private final RequestRejector rejector;
    private final KeyedRequests keyedRequests;

    RequestAdmission(EntityTypeContext typeContext, ShardingStats counters, RequestRejector rejector) {
        this.typeContext = typeContext;
        this.counters = counters;
        this.rejector = rejector;
        this.keyedRequests = new KeyedRequests(typeContext.protocol());
    }

    /**
     * Returns the decoded request for the handler. Returns null if the request has already been answered, because it
     * needs no handler or cannot be handled now.
     */
    @Nullable
    Object admit(RequestDelivery delivery, EntityInstance instance) {
        if (!instance.hasLease()) {
            rejector.rejectNoLease(delivery.replyTo(), delivery.label(), "nothing was done");
            return null;
        }
        if (delivery.key() instanceof SettlementQueryKey key) {
            DeliveryTracker tracker = instance.trackerIfPresent();
            if (tracker == null || tracker.isSettled(key)) {
                delivery.replyTo().replyEncoded(FailureCodec.alreadyHandled());
            } else {
                delivery.replyTo().fail(ReplyStatus.REJECTED, "not yet");
            }
            return null;
        }
        if (delivery.key() instanceof WatchKey && delivery.request() instanceof EncodedValue query) {
            return query.equals(WatchKey.NO_QUERY) ? query : decodeOrReject(delivery, query);
        }
        String overloadReason = instance.behavior().overloadReason();
        if (overloadReason != null && delivery.key() == null) {
            rejectOverloaded(delivery, overloadReason);
            return null;
        }
        Object request = delivery.request() instanceof EncodedValue encoded
                ? decodeOrReject(delivery, encoded)
                : delivery.request();
        if (request == null || delivery.key() == null) {
            return request;
        }
        if (tryTakeCopy(delivery, request, instance)) {
            return null;
        }
        if (overloadReason != null) { // A copy adds no work, so only a new keyed request is refused.
            rejectOverloaded(delivery, overloadReason);
            return null;
        }
        if (delivery.key() instanceof OutboxMessageKey key
                && !admitOutboxMessage(delivery, key, instance.mailbox(), instance.getOrCreateTracker())) {
            return null;
        }
        instance.getOrCreateTracker().beginRequest(delivery.key(), request.getClass());
        return request;
    }

    /** Carries out the verdict on a keyed request. Returns false, and has done nothing, if its handler has to run. */
    boolean tryTakeCopy(RequestDelivery delivery, Object request, EntityInstance instance) {
        KeyedRequestId id = Objects.requireNonNull(KeyedRequestId.of(delivery));
        ParkedRequest parked = instance.parkedIfPresent() == null
                ? null
                : instance.getOrCreateParked().find(id);
        UnstoredReplies unstored = instance.mailbox().shard().unstoredReplies();
        KeyedRequests.Verdict verdict = keyedRequests.decide(
                delivery,
                request,
                new KeyedRequests.Records(
                        parked == null ? null : parked.original(),
                        instance.getOrCreateTracker().state(),
                        unstored.find(id)),
                instance.behavior().handlers(),
                instance.mailbox().platform().currentTimeMillis());
        if (verdict instanceof KeyedRequests.Answer answer) {
            delivery.replyTo().replyEncoded(answer.reply());
        }
        if (parked != null) {
            parked.onCopy(delivery, verdict);
        }
        if (verdict == KeyedRequests.Action.STORE_REPLY) {
            UnstoredReplies.Entry reply = unstored.take(id);
            if (reply == null) {
                return false;
            }
            instance.getOrCreateParked().resume(reply, delivery);
        }
        return verdict != KeyedRequests.Action.RUN_HANDLER;
    }

    private void rejectOverloaded(RequestDelivery delivery, String reason) {
        counters.overloads.increment();
        if (delivery.replyTo().isOneWay()) {
            rejector.logDroppedTell(reason);
        }
        delivery.replyTo().fail(ReplyStatus.OVERLOADED, reason);
    }

    private @Nullable Object decodeOrReject(RequestDelivery delivery, EncodedValue encoded) {
        try {
            return typeContext.protocol().decodeRequest(encoded);
        } catch (ReleaseMismatchException unknown) {
            RequestRejector.rejectUntilRolloutEnds(delivery, unknown);
        } catch (UnserializableMessage malformed) {
            // The request passed the validation of another release, which may be able to handle it.
            if (typeContext.rollout().isInProgress()) {
                RequestRejector.rejectUntilRolloutEnds(
                        delivery, new ReleaseMismatchException(RequestRejector.describeFailure(malformed), malformed));
            } else {
                counters.unserializableMessages.increment();
                delivery.replyTo().fail(ReplyStatus.UNSERIALIZABLE, RequestRejector.describeFailure(malformed));
            }
        } catch (Throwable thrown) { // A request's constructor and an upcast are user code.
            counters.unserializableMessages.increment();
            delivery.replyTo()
                    .fail(
                            ReplyStatus.UNSERIALIZABLE,
                            delivery.label() + " failed to decode the request: "
                                    + RequestRejector.describeFailure(thrown));
        }
        return null;
    }

    /**
     * Returns whether a new message from another entity's outbox may be handled now. If not, the sender gets a failure
     * and retries.
     */
    private boolean admitOutboxMessage(
            RequestDelivery delivery, OutboxMessageKey key, EntityMailbox mailbox, DeliveryTracker tracker) {
        Outbox outbox = tracker.outbox();
        // An entity that is waiting to be erased accepts messages only while it has unanswered ones of its own, because
        // rejecting them could block the receiver that it is waiting for.
        InputQueue queue = mailbox.queueIfPresent();
        if (queue != null
                && queue.isWaitingToErase()
                && !tracker.isDeferredMessage(key)
                && (outbox == null || outbox.unansweredCount() == 0)) {
            delivery.replyTo().requestRetry(delivery, delivery.label() + " is about to be erased");
            return false;
        }
        FailedMessages failed = mailbox.failedMessagesIfPresent();
        if (failed != null && !failed.admit(key, mailbox.platform().nanoTime())) {
            delivery.replyTo()
                    .fail(
                            ReplyStatus.OVERLOADED,
                            delivery.label() + " has failed on this message before and has just restarted");
            return false;
        }
        return true;
    }
}
