package dev.muster.sharding.cluster.reference;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.foundation.memory.MemoryUse;
import dev.muster.sharding.foundation.request.OneWayReplyTo;
import dev.muster.sharding.foundation.request.RequestDelivery;
import dev.muster.sharding.foundation.request.RequestObstacle;
import dev.muster.sharding.foundation.request.RolloutWait;
import dev.muster.sharding.foundation.request.WaitingTellCharge;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The reply target for the tells that this node sends to one entity type. Replies are discarded.
 *
 * <p>A tell normally waits for a rollout at its entity. An owner that runs Preview 6 returns it instead, so it waits here,
 * and later tells to that entity wait behind it. The oldest one is sent again every second. If it does not come back, the
 * others follow. Thread safe.
 */
public final class TellRetrier implements OneWayReplyTo {
    private static final Logger LOG = OneLineLogger.of(TellRetrier.class);
    private static final long LOG_PERIOD_NANOS = Duration.ofMinutes(1).toNanos();

    private static final long RETRY_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

    private final EntityGateway gateway;

    /** By entity id. The map and its lanes change only under this object's lock. */
    private final Map<String, Lane> lanes = new ConcurrentHashMap<>();

    private volatile boolean isLeaving;
    private final AtomicLong lastLoggedNanos = new AtomicLong(System.nanoTime() - LOG_PERIOD_NANOS);

    public TellRetrier(EntityGateway gateway) {
        this.gateway = gateway;
    }

    @Override
    public synchronized void requestRetry(RequestDelivery tell, String reason) {
        boolean isNew = !lanes.containsKey(tell.entityId());
        Lane lane = lanes.computeIfAbsent(tell.entityId(), Lane::new);
        if (lane.obstacle().letsWait(true)) {
            lane.onReturned(tell.withReplyTo(this));
        } else {
            recordDropped(reason);
        }
        if (isNew) {
            lane.scheduleRetry();
        }
    }

    /**
     * Keeps a new tell and returns true, if earlier ones to its entity are waiting here.
     *
     * @throws Overloaded if it has no room to wait
     */
    public boolean tryQueueBehindReturned(RequestDelivery delivery) {
        return delivery.isTell() && !lanes.isEmpty() && tryQueue(delivery);
    }

    private synchronized boolean tryQueue(RequestDelivery tell) {
        Lane lane = lanes.get(tell.entityId());
        if (lane == null
                ? WaitingTellCharge.room(gateway.asks().budget()) <= 0
                : !lane.charge.hasRoomFor(tell.estimatedBytes())) {
            gateway.counters().overloads.increment();
            gateway.asks().budget().recordRefusal(MemoryUse.WAITING_TELLS);
            throw new Overloaded(
                    tell.label() + " has no room for more tells that wait for a rollout; nothing was done");
        }
        if (lane == null || lane.isFlushed) {
            return false;
        }
        lane.add(lane.unsent, tell);
        return true;
    }

    /** Returns whether a tell is waiting here, or has just been sent again and may come back. */
    public boolean hasWaitingTells() {
        return !lanes.isEmpty();
    }

    /** Limits the wait to the type's ask timeout, because the rollout may be waiting for this node to leave. */
    public void onLeaving() {
        isLeaving = true;
    }

    /** The waiting tells of one entity. */
    private final class Lane {
        private final String entityId;
        private final WaitingTellCharge charge =
                new WaitingTellCharge(gateway.asks().budget(), gateway.counters());
        private final RolloutWait wait = new RolloutWait(
                gateway.typeContext().settings().askTimeout(),
                gateway.asks().platform().nanoTime());

        /** The tells that have come back. They are older than the unsent ones. */
        private final Deque<RequestDelivery> returned = new ArrayDeque<>(1);

        private final Deque<RequestDelivery> unsent = new ArrayDeque<>(1);
        private long bytes;
        private boolean hasNewReturns;

        /** The content of the oldest tell while it is on its way, so that it returns to the front. */
        private @Nullable Object probe;

        /** Whether all tells have been sent, and none has come back since. */
        private boolean isFlushed;

        Lane(String entityId) {
            this.entityId = entityId;
        }

        RequestObstacle obstacle() {
            return wait.observe(
                    !isLeaving && gateway.typeContext().rollout().isWaitingForOtherRelease(),
                    gateway.asks().platform().nanoTime());
        }

        void onReturned(RequestDelivery tell) {
            hasNewReturns = true;
            add(returned, tell);
            if (tell.request().equals(probe)) {
                probe = null;
                returned.addFirst(returned.removeLast());
            }
        }

        void add(Deque<RequestDelivery> queue, RequestDelivery tell) {
            isFlushed = false;
            queue.add(tell);
            addBytes(tell.estimatedBytes());
        }

        private void addBytes(long change) {
            bytes += change;
            charge.update(RequestObstacle.ROLLOUT, returned.size() + unsent.size(), bytes);
        }

        void scheduleRetry() {
            gateway.asks().schedule(RETRY_INTERVAL_NANOS, this::retry, this::dropAll);
        }

        private void retry() {
            synchronized (TellRetrier.this) {
                if (isFlushed) {
                    lanes.remove(entityId);
                    return;
                }
                if (hasNewReturns) {
                    hasNewReturns = false;
                    if (probe == null) {
                        Object oldest = returned.element().request();
                        probe = trySend(returned, 1) ? oldest : null;
                    }
                } else {
                    probe = null;
                    isFlushed = trySend(returned, returned.size()) && trySend(unsent, unsent.size());
                }
                scheduleRetry();
            }
        }

        /** Sends the oldest tells of a queue. Returns false if there is no room for all of them. */
        private boolean trySend(Deque<RequestDelivery> queue, int count) {
            for (int left = count; left > 0; left--) {
                try {
                    gateway.routeTo(entityId).sendFromHandler(queue.element(), null); // It has been accepted.
                } catch (Overloaded full) {
                    return false;
                } catch (EntityException refused) {
                    recordDropped(String.valueOf(refused.getMessage()));
                }
                addBytes(-queue.remove().estimatedBytes());
            }
            return true;
        }

        private void dropAll() {
            synchronized (TellRetrier.this) {
                lanes.remove(entityId);
                unsent.addAll(returned);
                unsent.forEach(
                        tell -> recordDropped(tell.label() + " was waiting for a rollout when this node stopped"));
                charge.update(RequestObstacle.ROLLOUT, 0, 0);
            }
        }
    }

    /** Counts an undeliverable tell, and logs at most one warning per minute. */
    public void recordDropped(String reason) {
        gateway.counters().undeliveredRequests.increment();
        long nowNanos = System.nanoTime();
        long lastNanos = lastLoggedNanos.get();
        if (nowNanos - lastNanos >= LOG_PERIOD_NANOS && lastLoggedNanos.compareAndSet(lastNanos, nowNanos)) {
            LOG.warn("Dropped a tell that could not be delivered (logged at most once per minute): [{}]", reason);
        }
    }
}
