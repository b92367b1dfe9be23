package dev.muster.entities.entity;

import dev.muster.entities.foundation.request.Admission;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.queue.RequestQueue;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.membership.log.LogQuota;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.log.ThrowableText;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.UnserializableMessage;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Fails and counts the requests that never reach an entity's handler, and reports the rejections that reach no caller.
 * There is one for each entity type; thread safe.
 */
public final class RequestRejector implements RequestQueue.Owner {
    private static final Logger LOG = OneLineLogger.of(RequestRejector.class);

    private static final long DROP_LOG_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /** The start of the error text on a node without a lease. The outcome of the request is appended. */
    private static final String NO_LEASE_PREFIX =
            "is not served here: this node has no lease, because too few members can reach it; ";

    private final ShardingStats counters;
    private final RestartTracker restartTracker;
    private final Platform platform;
    private final Duration askTimeout;
    private final AtomicLong nextDropLogNanos;
    private final AtomicLong nextWaitLogNanos;
    private final AtomicLong nextRefusalLogNanos;
    private final AtomicLong nextUnreadLogNanos;
    private final LogQuota rejectionLog = new LogQuota();

    RequestRejector(ShardingStats counters, RestartTracker restartTracker, Platform platform, Duration askTimeout) {
        this.askTimeout = askTimeout;
        this.platform = platform;
        this.nextDropLogNanos = new AtomicLong(platform.nanoTime());
        this.nextWaitLogNanos = new AtomicLong(platform.nanoTime());
        this.nextRefusalLogNanos = new AtomicLong(platform.nanoTime());
        this.nextUnreadLogNanos = new AtomicLong(platform.nanoTime());
        this.counters = counters;
        this.restartTracker = restartTracker;
    }

    /** Rejects a request that needs another release, and that does not wait for it here. */
    void rejectForRelease(RequestDelivery delivery, RuntimeException reason) {
        if (delivery.isTell()) {
            dropTell(delivery.label() + " cannot do this, and has no rollout to wait for: " + reason.getMessage());
            return;
        }
        String text = delivery.label() + " cannot do this yet: " + reportWaitForRelease(delivery, reason);
        if (delivery.isFromCaller()) {
            delivery.replyTo().fail(ReplyStatus.NOT_OWNER, text + "; nothing was stored");
        } else {
            delivery.replyTo().requestRetry(delivery, text);
        }
    }

    /** Logs that a request other than a tell has to wait for a release, and returns the reason for its caller. */
    String reportWaitForRelease(RequestDelivery delivery, RuntimeException reason) {
        String text = delivery.label() + " cannot do this yet: " + reason.getMessage();
        if (isLogDue(nextRefusalLogNanos)) { // An outside caller gets no details.
            LOG.info(
                    "A request is refused until the rollout has ended (logged at"
                            + " most once a minute for each type): [{}]",
                    text);
        }
        return reason.getMessage() + "; probably a new release is being rolled out";
    }

    /** Rejects a request to an entity whose data needs a newer release. If one may be running, the sender retries. */
    void rejectUnread(RequestDelivery delivery, String reason, boolean mayMove) {
        if (mayMove && !delivery.isTell()) {
            delivery.replyTo()
                    .requestRetry(delivery, delivery.label() + " has to move to another node, because " + reason);
        } else {
            counters.undeliveredRequests.increment();
            reject(delivery, ReplyStatus.ENTITY_FAILED, "could not start, because " + reason + "; nothing was done");
        }
    }

    void logUnreadData(String label, Throwable cause) {
        if (isLogDue(nextUnreadLogNanos)) {
            LOG.warn(
                    "{} does not run on this release, and moves if a member has another (logged at most once a minute for each type): [{}]",
                    label,
                    cause.getMessage());
        }
    }

    void logPostponedTell(RequestDelivery tell, RuntimeException reason) {
        if (isLogDue(nextWaitLogNanos)) {
            LOG.info(
                    "Tells to {} wait for the end of a rollout (logged at most once a minute for each type): [{}]",
                    tell.label(),
                    reason.getMessage());
        }
    }

    @Override
    public long nanoTime() {
        return platform.nanoTime();
    }

    @Override
    public Duration askTimeout() {
        return askTimeout;
    }

    @Override
    public void onRefused(RequestDelivery request, RequestQueue.Refusal refusal, String text) {
        if (request.isTell()) {
            dropTell(text);
            return;
        }
        switch (refusal) {
            case UNAVAILABLE -> request.replyTo().fail(ReplyStatus.NOT_OWNER, text);
            case POSITION_RESERVED -> request.replyTo().replyEncoded(FailureCodec.positionReserved(text));
            case OVERTAKEN -> request.replyTo().replyEncoded(FailureCodec.overtaken(text));
            case FULL -> {
                counters.overloads.increment();
                reject(request, ReplyStatus.OVERLOADED, text);
            }
        }
    }

    /** Counts and logs the loss of an accepted tell. */
    void dropTell(String text) {
        counters.undeliveredRequests.increment();
        logDroppedTell(text);
    }

    /** Nobody else learns that a tell has failed. */
    void logDroppedTell(String text) {
        if (isLogDue(nextDropLogNanos)) {
            LOG.warn("Dropped a tell; further drops within a minute are only counted: [{}]", text);
        }
    }

    /** Counts and logs a rejection that neither a caller nor a rejection handler receives. */
    void reportUnhandledRejection(Supplier<String> description) {
        counters.unhandledRejections.increment();
        if (rejectionLog.tryAcquire(platform.currentTimeMillis())) {
            LOG.warn("{}", description.get());
        }
    }

    private boolean isLogDue(AtomicLong nextLogNanos) {
        long nowNanos = platform.nanoTime();
        long nextNanos = nextLogNanos.get();
        return nowNanos - nextNanos >= 0 && nextLogNanos.compareAndSet(nextNanos, nowNanos + DROP_LOG_INTERVAL_NANOS);
    }

    /** Rejects a request to an active entity because its node has no lease. */
    void rejectNoLease(ReplyTo replyTo, String label, String outcome) {
        counters.fencedRequests.increment();
        String text = label + " " + NO_LEASE_PREFIX + outcome;
        if (replyTo.isOneWay() && replyTo != ReplyTo.IGNORE) {
            counters.undeliveredRequests.increment();
            logDroppedTell(text);
        }
        replyTo.fail(ReplyStatus.NOT_OWNER, text);
    }

    /** Rejects a request to an inactive entity because its node has no lease. */
    public void rejectStartWithoutLease(RequestDelivery delivery) {
        counters.fencedRequests.increment();
        if (delivery.replyTo().isOneWay()) {
            counters.undeliveredRequests.increment();
        }
        reject(delivery, ReplyStatus.NOT_OWNER, NO_LEASE_PREFIX + "nothing was done");
    }

    /** Rejects a request because the entity could not be activated. */
    void rejectStartFailed(RequestDelivery delivery, Throwable cause) {
        if (cause instanceof NotOwner) {
            rejectStartWithoutLease(delivery);
            return;
        }
        counters.undeliveredRequests.increment();
        reject(delivery, ReplyStatus.ENTITY_FAILED, "could not start: " + describeFailure(cause));
    }

    /** Rejects a request that was still queued when the entity stopped. */
    void rejectStopped(RequestDelivery delivery) {
        counters.undeliveredRequests.increment();
        reject(
                delivery,
                ReplyStatus.ENTITY_FAILED,
                "stopped before it handled this request; nothing was done, and the request can be retried");
    }

    void rejectBehindFailedWrite(RequestDelivery delivery, Throwable cause) {
        counters.undeliveredRequests.increment();
        reject(
                delivery,
                ReplyStatus.ENTITY_FAILED,
                "is waiting for the store, which has failed an earlier write: " + describeFailure(cause));
    }

    /** Rejects a request whose handler has run, and so may have called another system, if the entity stopped before it could reply. */
    void rejectStoppedAfterHandler(RequestDelivery delivery) {
        counters.undeliveredRequests.increment();
        reject(
                delivery,
                ReplyStatus.ENTITY_FAILED,
                "stopped before it replied; the request stored nothing, but its handler has run");
    }

    /** Rejects a request because the entity is waiting for its restart backoff to end. */
    void rejectDuringBackoff(RequestDelivery delivery) {
        counters.undeliveredRequests.increment();
        reject(
                delivery,
                ReplyStatus.ENTITY_FAILED,
                restartTracker.describeBackoff(delivery.entityId(), platform.nanoTime()));
    }

    /** Rejects a request because the entity's queue is full. */
    void rejectOverloaded(RequestDelivery delivery, int queuedRequests) {
        counters.overloads.increment();
        reject(delivery, ReplyStatus.OVERLOADED, "has " + queuedRequests + " requests waiting");
    }

    /**
     * Refuses a request on arrival, and returns the reason. The caller of a tell has to throw it. Completing an ask may
     * run user callbacks, so this must not be called inside the shard's gate.
     */
    public String refuse(RequestDelivery delivery, Admission admission, int waitingRequests) {
        counters.overloads.increment();
        String message = delivery.label() + " " + describe(admission, waitingRequests);
        if (delivery.isFromCaller()) {
            delivery.replyTo().fail(ReplyStatus.OVERLOADED, message);
        } else {
            delivery.replyTo().requestRetry(delivery, message);
        }
        return message;
    }

    private static String describe(Admission admission, int waitingRequests) {
        return switch (admission) {
            case ENTITY_FULL -> "has " + waitingRequests + " requests waiting";
            case QUEUES_FULL -> "is on a node whose memory budget has no room for this request";
            case ACTIVATIONS_FULL -> "is on a node that is activating too many entities";
            case MEMORY_FULL -> "is on a node whose heap is full of entities that cannot be evicted";
            case ENTITY_STALLED, TYPE_STALLED ->
                "has no room for more tells that wait for a lease, the store, a rollout or an outbox";
            case TOO_LATE -> "is overloaded, and would not get to this request within its timeout";
            case ACCEPTED -> throw new AssertionError("an accepted request was refused");
        };
    }

    /** Fails an ask whose turn has come too late. */
    void dropLate(RequestDelivery delivery) {
        counters.droppedAsks.increment();
        delivery.replyTo()
                .fail(
                        ReplyStatus.OVERLOADED,
                        delivery.label()
                                + " is overloaded, and the request has waited too long to be answered in time; nothing was done");
    }

    private void reject(RequestDelivery delivery, ReplyStatus status, String reason) {
        String message = delivery.label() + " " + reason;
        if (delivery.replyTo().isOneWay()) {
            logDroppedTell(message);
        }
        if (delivery.key() == null) {
            delivery.replyTo().fail(status, message);
        } else { // The sender retries a keyed request until it has run.
            delivery.replyTo().requestRetry(delivery, message);
        }
    }

    /** Formats an exception for the error text that the caller receives. */
    public static String describeFailure(Throwable cause) {
        String message = ThrowableText.messageOf(cause);
        if (cause instanceof UnserializableMessage) {
            return String.valueOf(message);
        }
        return cause.getClass().getSimpleName() + (message == null ? "" : ": " + message);
    }
}
