package dev.muster.sharding.core.entity;

import dev.muster.membership.retry.Backoff;
import dev.muster.sharding.core.lifecycle.Input;
import dev.muster.sharding.foundation.request.RequestDelivery;
import dev.muster.sharding.foundation.request.RequestObstacle;
import dev.muster.sharding.foundation.request.RolloutWait;
import dev.muster.sharding.foundation.request.WaitingTellCharge;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The tells of one entity that a {@link RequestObstacle} makes wait. Later tells join them, so that all keep their order.
 *
 * <ul>
 *   <li>Without a lease, they are <em>held</em> here, and asks are refused.
 *   <li>During a rollout, they are held here too, and asks pass them. The same goes for an erasure that waits for
 *       a consumer, which may outlast the rollout. It would erase their events, so only those that store none pass it.
 *   <li>After a failure of the store, they stay in the {@link Stash}, and the lifecycle restarts the entity for them. This
 *       class only accounts for them, until a write has succeeded.
 * </ul>
 *
 * <p>Not thread safe, except where noted: the entity's mailbox owns it, and has none while no tell waits.
 */
final class WaitingTells {
    private static final Duration ROLLOUT_CHECK_INTERVAL = Duration.ofSeconds(1);

    /** A write can also become possible before the rollout ends, for example because an ask has changed the state. */
    private static final Backoff ROLLOUT_RETRIES = Backoff.between(ROLLOUT_CHECK_INTERVAL, Duration.ofMinutes(1));

    private final EntityMailbox mailbox;
    private final LocalEntities entities;
    private final WaitingTellCharge charge;
    private RequestObstacle reason = RequestObstacle.STORE_FAILED;
    private boolean countsStash;

    private Deque<RequestDelivery> held = new ArrayDeque<>(1);
    private long heldBytes;
    private boolean isCheckScheduled;
    private boolean isReleasing;

    /** The hand-back that has declined all held tells, if any. */
    private @Nullable Predicate<RequestDelivery> offeredTo;

    private @Nullable RolloutWait rolloutWait;
    private int rolloutAttempts;
    private long retryAtNanos;
    private boolean wasPostponedInRollout;
    private boolean mayRetryEarly;

    /** Whether the erasure that the first held tell has asked for may start. Null if the tells wait for anything else. */
    private @Nullable CompletableFuture<Boolean> erasureCheck;

    WaitingTells(EntityMailbox mailbox) {
        this.mailbox = mailbox;
        this.entities = mailbox.entities();
        this.charge = new WaitingTellCharge(entities.budget(), entities.counters());
    }

    /** Thread safe; the result may be stale. */
    WaitingTellCharge charge() {
        return charge;
    }

    /** Thread safe; the result may be stale. */
    int heldCount() {
        return held.size();
    }

    /** Thread safe; the result may be stale. */
    long heldBytes() {
        return heldBytes;
    }

    boolean holdsFor(RequestObstacle obstacle) {
        return reason == obstacle && !held.isEmpty();
    }

    boolean isAwaitingErasure() {
        return erasureCheck != null && !held.isEmpty();
    }

    /** Returns whether the stash is charged here, and not as an ordinary queue. */
    boolean countsStash() {
        return countsStash && held.isEmpty();
    }

    boolean isAwaitingStore() {
        return countsStash() && reason == RequestObstacle.STORE_FAILED;
    }

    void onStoreFailed() {
        if (held.isEmpty()) {
            reason = RequestObstacle.STORE_FAILED;
            countsStash = true;
        }
    }

    void onWriteCommitted() {
        countsStash = false;
    }

    /** Holds a tell whose turn has come. */
    void hold(RequestDelivery tell, RequestObstacle obstacle) {
        reason = held.isEmpty() ? obstacle : reason;
        offeredTo = null;
        follow(tell);
    }

    /** Adds a tell behind the held ones. Any hand-back has declined it, unless the entity is writing. */
    void follow(RequestDelivery tell) {
        offeredTo = mailbox.isWriting() ? null : offeredTo;
        held.add(tell);
        heldBytes += tell.estimatedBytes();
    }

    void putBack(RequestDelivery tell) {
        offeredTo = null;
        held.addFirst(tell);
        heldBytes += tell.estimatedBytes();
    }

    /**
     * Holds a tell until the rollout is over. Returns false if there is no rollout to wait for.
     *
     * @param isRepeatable whether a futile attempt has no effect
     */
    boolean tryHoldForRollout(RequestDelivery tell, RuntimeException cause, boolean isRepeatable) {
        if (cause instanceof ErasureHeldException) {
            hold(tell, RequestObstacle.ROLLOUT);
            erasureCheck = CompletableFuture.completedFuture(false);
            return true;
        }
        if (!observeRollout().letsWait(true)) {
            return false;
        }
        hold(tell, RequestObstacle.ROLLOUT);
        wasPostponedInRollout = hasOtherRelease();
        mayRetryEarly = isRepeatable;
        retryAtNanos = nowNanos() + ROLLOUT_RETRIES.delayNanos(++rolloutAttempts);
        return true;
    }

    private RequestObstacle observeRollout() {
        if (rolloutWait == null) {
            rolloutWait = new RolloutWait(entities.typeContext().settings().askTimeout(), nowNanos());
        }
        return rolloutWait.observe(hasOtherRelease(), nowNanos());
    }

    private boolean hasOtherRelease() {
        return entities.typeContext().rollout().isWaitingForOtherRelease();
    }

    /** Removes the held tells that {@code tryHandBack} takes, oldest first. Skips them if they were offered. */
    void handBack(Predicate<RequestDelivery> tryHandBack) {
        if (!tryHandBack.equals(offeredTo)) {
            offeredTo = tryHandBack;
            removeIf(tryHandBack);
        }
    }

    /** Hands back the tell that waits to erase the entity, if there is one. It is older than all queued requests. */
    void handBackErasure(Predicate<RequestDelivery> tryHandBack) {
        if (isAwaitingErasure() && !tryHandBack.equals(offeredTo) && tryHandBack.test(held.getFirst())) {
            heldBytes -= held.removeFirst().estimatedBytes();
        }
    }

    void removeIf(Predicate<RequestDelivery> tryTake) {
        for (RequestDelivery tell : takeHeld()) {
            if (!tryTake.test(tell)) {
                follow(tell);
            }
        }
    }

    private Deque<RequestDelivery> takeHeld() {
        Deque<RequestDelivery> taken = held;
        held = new ArrayDeque<>(1);
        heldBytes = 0;
        return taken;
    }

    /** Lets the mailbox receive the held tells again if their wait may be over. This object is its own timer message. */
    void beforeMessage(Object message) {
        isCheckScheduled &= message != this;
        if (held.isEmpty()) {
            erasureCheck = null;
        } else if (message == this && erasureCheck != null && !erasureCheck.getNow(true)) {
            erasureCheck = mailbox.deletionHold()
                    .checkErasure(mailbox.entityId())
                    .handle((toWait, failure) -> failure == null && toWait.isEmpty());
        }
        if (isReleasing || held.isEmpty() || !isRetryDue()) {
            return;
        }
        isReleasing = true;
        erasureCheck = null;
        countsStash = true;
        for (RequestDelivery tell : takeHeld()) {
            mailbox.onRequestHeld(tell);
            mailbox.receive(new RequestInput(tell));
        }
        isReleasing = false;
        if (mailbox.shard().isStopping()) {
            mailbox.tell(Input.Control.PASSIVATE); // They may have started the entity again.
        }
    }

    private boolean isRetryDue() {
        if (mailbox.shard().isStopped()) {
            return true;
        }
        if (reason == RequestObstacle.NO_LEASE) {
            return entities.hasLease();
        }
        if (erasureCheck != null) {
            InputQueue queue = mailbox.queueIfPresent();
            // A stashed ask is younger than the erasure, but would be handled before it.
            return erasureCheck.getNow(false) && (queue == null || queue.stash().requestCount() == 0);
        }
        return !observeRollout().letsWait(true)
                || (wasPostponedInRollout && !hasOtherRelease())
                || (mayRetryEarly && nowNanos() - retryAtNanos >= 0);
    }

    /** Updates the charge and the timer. Returns false if no tell is left, so that this object can be discarded. */
    boolean afterMessage() {
        if (isReleasing) {
            return true;
        }
        InputQueue queue = mailbox.queueIfPresent();
        int stashedCount = queue == null ? 0 : queue.stash().tellCount();
        countsStash &= stashedCount > 0;
        int countBefore = charge.count();
        if (queue != null && countsStash()) {
            charge.update(reason, stashedCount, queue.stash().bytes());
        } else if (countBefore > 0 || !held.isEmpty()) {
            charge.update(reason, held.size(), heldBytes);
        }
        entities.addWaitingTells(charge.count() - countBefore);
        if (!held.isEmpty() && !isCheckScheduled) {
            isCheckScheduled = true;
            mailbox.tellAfter(
                    reason == RequestObstacle.NO_LEASE ? FeatureInput.NO_LEASE_DELAY : ROLLOUT_CHECK_INTERVAL, this);
        }
        return !held.isEmpty() || stashedCount > 0;
    }

    private long nowNanos() {
        return entities.platform().nanoTime();
    }
}
