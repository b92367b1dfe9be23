package dev.muster.entities.entity;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.entities.foundation.request.RolloutWait;
import dev.muster.entities.foundation.request.WaitingTellCharge;
import dev.muster.entities.queue.RequestQueue;
import dev.muster.entityapi.protocol.ShardingStats;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An entity's {@link RequestQueue}, with the memory that it is charged and the state of its timer. It outlives a failed
 * instance, and an idle entity has none. It is a subclass and not a separate object, because most writes create one.
 *
 * <p>Not thread safe, except where noted.
 */
final class InputQueue extends RequestQueue<QueuedInput> {
    /** Leaves room for a few queries under any budget, which may pass the held requests. */
    private static final int MIN_HELD_ASK_BYTES = 4 << 10;

    private final Owner owner;
    private final Host host;

    /** The charge for the held asks. Tells have their own, so that they leave room for queries. */
    private long chargedAskBytes;

    /** Null until a tell has waited for an obstacle. */
    private @Nullable WaitingTellCharge tellCharge;

    /** What has stopped the entity, and so keeps its arrived tells waiting. Null once a write has succeeded. */
    private @Nullable RequestObstacle stoppedBy;

    /** The number of tells whose write is waiting for the store. They have left the queue, but are reported with it. */
    private int keptTells;

    /** The hand-back that has declined all requests that are here, if any. */
    private @Nullable Predicate<RequestDelivery> offeredTo;

    private @Nullable RolloutWait rolloutWait;
    private boolean isTickScheduled;

    /** What the queue needs from its entity type. */
    interface Host {
        MemoryBudget budget();

        ShardingStats counters();

        void addWaitingTells(int change, int changeOfBlocked);

        boolean isWaitingForOtherRelease();
    }

    InputQueue(Owner owner, Host host) {
        super(owner);
        this.owner = owner;
        this.host = host;
    }

    boolean isAwaitingLease() {
        return obstacle() == RequestObstacle.NO_LEASE;
    }

    boolean isAwaitingStore() {
        return stoppedBy == RequestObstacle.STORE_FAILED;
    }

    /** Returns whether requests are held for a running entity. Thread safe; the result may be stale. */
    boolean hasBlockedRequests() {
        RequestObstacle obstacle = obstacle();
        return obstacle != null && obstacle != RequestObstacle.NO_LEASE;
    }

    /** Returns whether there is a request that the entity has to start for. */
    boolean hasRequests() {
        return arrivedRequests() > 0 || (hasBlockedRequests() && heldRequests() > 0);
    }

    /** Returns whether an input that the entity has to start for meets the condition. */
    boolean anyMatch(Predicate<QueuedInput> condition) {
        return (hasBlockedRequests() && heldInputs().anyMatch(condition))
                || arrivedInputs().anyMatch(condition);
    }

    void setStoppedBy(@Nullable RequestObstacle obstacle) {
        stoppedBy = obstacle;
    }

    void setKeptTells(int count) {
        keptTells = count;
    }

    /** Returns whether there is nothing left to account for. */
    boolean isUnused() {
        return isEmpty() && keptTells == 0;
    }

    /** Returns whether the requests that this release cannot handle still have a rollout to wait for. */
    boolean isInRollout() {
        long nowNanos = owner.nanoTime();
        if (rolloutWait == null) {
            rolloutWait = new RolloutWait(owner.askTimeout(), nowNanos);
        }
        return rolloutWait.observe(host.isWaitingForOtherRelease(), nowNanos).letsWait(true);
    }

    /** Removes the requests that {@code tryHandBack} takes, oldest first. Skips them if they were offered before. */
    void handBack(Predicate<RequestDelivery> tryHandBack) {
        if (!tryHandBack.equals(offeredTo)) {
            offeredTo = tryHandBack;
            removeIf(tryHandBack);
        }
    }

    /** Notes that a request is being added, which a hand-back may not have seen. */
    void onRequestAdded() {
        offeredTo = null;
    }

    /** Returns true if the caller has to schedule this object as its own timer message. */
    boolean tryScheduleTick() {
        boolean isNeeded = !isTickScheduled && obstacle() != null;
        isTickScheduled |= isNeeded;
        return isNeeded;
    }

    void onTick(boolean areSendersHolding) {
        isTickScheduled = false;
        tick(areSendersHolding);
    }

    /** Returns the charge for the tells that wait for an obstacle, or null if none does. Thread safe; may be stale. */
    @Nullable
    WaitingTellCharge waitingTells() {
        WaitingTellCharge charge = tellCharge;
        return charge == null || charge.count() == 0 ? null : charge;
    }

    /** Returns whether tells wait for room. Thread safe; the result may be stale. */
    boolean hasBlockedTells() {
        RequestObstacle obstacle = lastObstacle();
        return obstacle != null && obstacle.isLackOfRoom() && heldTells() > 0;
    }

    /** Returns false if a new ask would be held and has no room. Thread safe; the result may be stale. */
    boolean hasRoomToHold(int askBytes) {
        long heldBytes = chargedAskBytes;
        return heldBytes == 0
                || heldBytes + askBytes <= MIN_HELD_ASK_BYTES
                || host.budget().hasRoom(MemoryUse.BLOCKED, askBytes, heldBytes);
    }

    /** Brings the charges up to date, and returns the size of the requests that count as an ordinary queue. */
    long updateCharges() {
        if (heldAskBytes() != chargedAskBytes) {
            host.budget().charge(MemoryUse.BLOCKED, heldAskBytes() - chargedAskBytes);
            chargedAskBytes = heldAskBytes();
        }
        stoppedBy = arrivedTells() + keptTells == 0 ? null : stoppedBy;
        int count = heldTells() + (stoppedBy == null ? 0 : arrivedTells() + keptTells);
        if (tellCharge == null && count > 0) {
            tellCharge = new WaitingTellCharge(host.budget(), host.counters());
        }
        if (tellCharge != null) {
            RequestObstacle reason = stoppedBy == null || isAwaitingLease() ? lastObstacle() : stoppedBy;
            int blockedBefore = tellCharge.blockedCount();
            int countBefore = tellCharge.count();
            tellCharge.update(reason, count, heldTellBytes() + (stoppedBy == null ? 0 : arrivedBytes()));
            host.addWaitingTells(count - countBefore, tellCharge.blockedCount() - blockedBefore);
        }
        return stoppedBy == null ? arrivedBytes() : 0;
    }
}
