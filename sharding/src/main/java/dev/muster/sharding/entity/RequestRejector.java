package dev.muster.sharding.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.ReleaseMismatchException;
import dev.muster.sharding.codec.ShardingStats;
import dev.muster.sharding.request.ReplyStatus;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.RequestDelivery;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;

/** Answers and counts the requests that an entity does not handle. There is one for each entity type; thread safe. */
final class RequestRejector {
    private static final Logger LOG = OneLineLogger.of(RequestAdmission.class);

    private static final long DROP_LOG_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /** What is said of a node without a lease, before what became of the request. */
    private static final String NO_LEASE_PREFIX =
            "is not served here: this node has no lease, because too few members can reach it; ";

    private final ShardingStats counters;
    private final RestartTracker restartTracker;
    private final AtomicLong nextDropLogNanos = new AtomicLong(System.nanoTime());

    RequestRejector(ShardingStats counters, RestartTracker restartTracker) {
        this.counters = counters;
        this.restartTracker = restartTracker;
    }

    /** Refuses a request that cannot be handled until a rollout is over. */
    static void rejectUntilRolloutEnds(RequestDelivery delivery, ReleaseMismatchException reason) {
        String text = delivery.label() + " cannot do this yet: " + reason.getMessage();
        delivery.replyTo().requestRetry(delivery, text + "; probably a new release is being rolled out");
    }

    /** Fails a request that leaves the {@link Backlog} unhandled. */
    void rejectExpired(RequestDelivery delivery, String text) {
        if (!delivery.replyTo().isOneWay()) {
            delivery.replyTo().fail(ReplyStatus.NOT_OWNER, text);
            return;
        }
        counters.undeliveredRequests.increment();
        long nowNanos = System.nanoTime();
        long nextNanos = nextDropLogNanos.get();
        if (nowNanos - nextNanos >= 0
                && nextDropLogNanos.compareAndSet(nextNanos, nowNanos + DROP_LOG_INTERVAL_NANOS)) {
            LOG.warn("Dropped a tell; further drops within a minute are only counted: [{}]", text);
        }
    }

    /** The node of an entity in memory has no lease. */
    void rejectNoLease(ReplyTo replyTo, String label, String outcome) {
        counters.fencedRequests.increment();
        replyTo.fail(ReplyStatus.NOT_OWNER, label + " " + NO_LEASE_PREFIX + outcome);
    }

    /** The entity could not come into memory. */
    void rejectStartFailed(RequestDelivery delivery, Throwable cause) {
        if (cause instanceof NotOwner) {
            counters.fencedRequests.increment();
            reject(delivery, ReplyStatus.NOT_OWNER, NO_LEASE_PREFIX + "nothing was done");
            return;
        }
        counters.undeliveredRequests.increment();
        reject(delivery, ReplyStatus.ENTITY_FAILED, "could not start: " + describeFailure(cause));
    }

    /** The entity left memory without having looked at the request. */
    void rejectStopped(RequestDelivery delivery) {
        counters.undeliveredRequests.increment();
        reject(
                delivery,
                ReplyStatus.ENTITY_FAILED,
                "stopped before it handled this request; nothing was done, and the request can be retried");
    }

    /** The entity has failed again and again. */
    void rejectDuringBackoff(RequestDelivery delivery) {
        counters.undeliveredRequests.increment();
        reject(
                delivery,
                ReplyStatus.ENTITY_FAILED,
                restartTracker.describeBackoff(delivery.entityId(), System.nanoTime()));
    }

    /** So many requests wait already. */
    void rejectOverloaded(RequestDelivery delivery, int queuedRequests) {
        counters.overloads.increment();
        reject(delivery, ReplyStatus.OVERLOADED, "has " + queuedRequests + " requests waiting");
    }

    private static void reject(RequestDelivery delivery, ReplyStatus status, String reason) {
        String message = delivery.label() + " " + reason;
        if (delivery.key() == null) {
            delivery.replyTo().fail(status, message);
        } else { // it comes again until it has run
            delivery.replyTo().requestRetry(delivery, message);
        }
    }

    /** A failure in a sentence for whoever asked. */
    static String describeFailure(Throwable cause) {
        if (cause instanceof UnserializableMessage) {
            return String.valueOf(cause.getMessage());
        }
        return cause.getMessage() == null
                ? cause.getClass().getSimpleName()
                : cause.getClass().getSimpleName() + ": " + cause.getMessage();
    }
}
