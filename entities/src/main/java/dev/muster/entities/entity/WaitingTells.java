package dev.muster.entities.entity;

import dev.muster.entities.foundation.request.RemoteOrigin;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.entities.foundation.request.RolloutWait;
import dev.muster.entities.foundation.request.WaitingTellCharge;
import dev.muster.entities.lifecycle.Input;
import dev.muster.membership.retry.Backoff;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The tells of one entity that a {@link RequestObstacle} makes wait. Later tells join them, so that all keep their order.
 *
 * <ul>
 *   <li>Without a lease, they are <em>held</em> here, and asks are refused.
 *   <li>During a rollout, they are held here too, and only requests that write nothing pass them. The same goes for an
 *       erasure that waits for a consumer, which may outlast the rollout.
 *   <li>After a failure of the store, or if only a newer release can read the entity's data, they stay in the
 *       {@link Stash}, and the lifecycle restarts the entity for them. This class only accounts for them,
 *       until a write has succeeded.
 * </ul>
 *
 * <p>A plain ask that waits for a rollout or for those tells is held among them until its timeout, because later requests
 * would overtake it if it returned to its sender. It holds up nothing, and fails if its sender's next write goes ahead.
 *
 * <p>Not thread safe, except where noted: the entity's mailbox owns it, and has none while no tell waits.
 */
final class WaitingTells {
    private static final Duration ROLLOUT_CHECK_INTERVAL = Duration.ofSeconds(1);

    /** A write can also become possible before the rollout ends, for example because an ask has changed the state. */
    private static final Backoff ROLLOUT_RETRIES = Backoff.between(ROLLOUT_CHECK_INTERVAL, Duration.ofMinutes(1));

    /** The time reserved for a failure to reach the caller before its timeout. */
    private static final long ASK_MARGIN_MILLIS = 300;

    /** The message that fails the held asks whose time is up. */
    private static final FeatureInput ASK_DEADLINE = instance -> {};

    private final EntityMailbox mailbox;
    private final LocalEntities entities;
    private final WaitingTellCharge charge;
    private RequestObstacle reason = RequestObstacle.STORE_FAILED;
    private boolean countsStash;

    private Deque<RequestDelivery> held = new ArrayDeque<>(1);
    private long heldBytes;

    /** The asks among the held requests, each with the reason for its wait. */
    private final IdentityHashMap<RequestDelivery, String> heldAsks = new IdentityHashMap<>(2);

    /** Whether a held tell may be younger than a request in the entity's queue, which can then no longer be held. */
    private boolean isAheadOfQueue;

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

    boolean holdsTells() {
        return held.size() > heldAsks.size();
    }

    boolean isAwaitingErasure() {
        return erasureCheck != null && holdsTells();
    }

    /** Returns whether the stash is charged here, and not as an ordinary queue. */
    boolean countsStash() {
        return countsStash && held.isEmpty();
    }

    boolean isAwaitingStore() {
        return countsStash() && reason == RequestObstacle.STORE_FAILED;
    }

    /** Accounts for the stashed tells of an entity that has stopped. */
    void onStopped(RequestObstacle obstacle) {
        failAsksWithoutTells();
        if (held.isEmpty()) {
            reason = obstacle == RequestObstacle.ROLLOUT ? obstacle : RequestObstacle.STORE_FAILED;
            countsStash = true;
        }
    }

    void onWriteCommitted() {
        countsStash = false;
    }

    /** Holds a tell whose turn has come. */
    void hold(RequestDelivery tell, RequestObstacle obstacle) {
        if (obstacle != RequestObstacle.ROLLOUT) {
            failAsksWithoutTells();
        }
        reason = held.isEmpty() ? obstacle : reason;
        offeredTo = null;
        follow(tell);
    }

    /** Like {@link #follow}, for a tell that does not wait for its turn in the entity's queue. */
    void followEarly(RequestDelivery tell) {
        isAheadOfQueue |= hasQueuedRequests();
        follow(tell);
    }

    private boolean hasQueuedRequests() {
        InputQueue queue = mailbox.queueIfPresent();
        return queue != null && queue.hasRequests();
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
        scheduleRetry(isRepeatable);
        return true;
    }

    private void scheduleRetry(boolean isRepeatable) {
        wasPostponedInRollout = hasOtherRelease();
        mayRetryEarly = isRepeatable;
        retryAtNanos = nowNanos() + ROLLOUT_RETRIES.delayNanos(++rolloutAttempts);
    }

    /** Holds or fails a plain ask. Returns false if there is no rollout to wait for, or if its timeout is unknown. */
    boolean tryHoldAsk(RequestDelivery ask, RuntimeException cause) {
        long remainingMillis = ask.replyTo().remainingMillis();
        if (remainingMillis < 0 || (!holdsTells() && !observeRollout().letsWait(true))) {
            return false;
        }
        String text = entities.rejector().reportWaitForRelease(ask, cause);
        // An entity's ask would hold up its sender's handler or move, and so spread the wait to other entities.
        boolean wouldSpread = ask.senderStay() != RequestDelivery.NO_STAY && holdsTells() && !isAwaitingErasure();
        if (wouldSpread
                || isAheadOfQueue
                || isExpired(ask)
                || heldAsks.size() >= Stash.MAX_REQUESTS
                || !charge.hasRoomFor(ask.estimatedBytes())) {
            fail(ask, text);
            return true;
        }
        if (held.isEmpty()) {
            scheduleRetry(true);
        }
        hold(ask, RequestObstacle.ROLLOUT);
        heldAsks.put(ask, text);
        mailbox.tellAfter(Duration.ofMillis(Math.max(1, remainingMillis - ASK_MARGIN_MILLIS)), ASK_DEADLINE);
        return true;
    }

    /** Allows for a timer that fires a little early. */
    private static boolean isExpired(RequestDelivery ask) {
        return ask.replyTo().remainingMillis() <= ASK_MARGIN_MILLIS + 50;
    }

    /** Fails the held asks whose sender may also have sent this later request, which is taking effect. */
    void onOvertakenBy(RequestDelivery later) {
        failAsks(ask -> Objects.equals(RemoteOrigin.of(ask.replyTo()), RemoteOrigin.of(later.replyTo()))
                || (ask.senderStay() != RequestDelivery.NO_STAY && later.senderStay() != RequestDelivery.NO_STAY));
    }

    /** Makes way for tells that wait for another reason. */
    private void failAsksWithoutTells() {
        failAsks(ask -> !holdsTells());
    }

    private void failAsks(Predicate<RequestDelivery> condition) {
        if (heldAsks.isEmpty()) {
            return;
        }
        for (Iterator<RequestDelivery> requests = held.iterator(); requests.hasNext(); ) {
            RequestDelivery request = requests.next();
            String text = heldAsks.get(request);
            if (text != null && condition.test(request)) {
                requests.remove();
                heldAsks.remove(request);
                heldBytes -= request.estimatedBytes();
                fail(request, text);
            }
        }
    }

    private void fail(RequestDelivery ask, String text) {
        entities.rejector().rejectExpired(ask, text + "; nothing was stored, retry later");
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

    /**
     * Removes the held requests that {@code tryHandBack} takes, oldest first. Skips them if they were offered. The queue
     * follows them, so it loses the plain asks that may belong between them.
     */
    void handBack(Predicate<RequestDelivery> tryHandBack) {
        if (!tryHandBack.equals(offeredTo)) {
            offeredTo = tryHandBack;
            int countBefore = held.size();
            removeIf(request -> tryHandBack(request, tryHandBack));
            if (isAheadOfQueue && held.size() < countBefore && reason == RequestObstacle.ROLLOUT) {
                mailbox.getOrCreateQueue().removeIf(this::tryFailPlainAsk);
            }
        }
    }

    private boolean tryFailPlainAsk(RequestDelivery request) {
        boolean isPlainAsk = isPlainAsk(request);
        if (isPlainAsk) {
            fail(request, request.label() + " is moving with tells that wait for a rollout");
        }
        return isPlainAsk;
    }

    /** A query writes nothing, and a keyed request is a series of attempts, so neither has a place in the order. */
    static boolean isPlainAsk(RequestDelivery request) {
        return !request.isTell() && request.key() == null && !request.isQuery();
    }

    private boolean tryHandBack(RequestDelivery request, Predicate<RequestDelivery> handBack) {
        boolean isTaken = handBack.test(request);
        if (isTaken && reason == RequestObstacle.ROLLOUT) {
            mailbox.onWaitingRequestLeft(request, false);
        }
        return isTaken;
    }

    void removeIf(Predicate<RequestDelivery> tryTake) {
        for (RequestDelivery tell : takeHeld()) {
            if (tryTake.test(tell)) {
                heldAsks.remove(tell);
            } else {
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
        if (message == this || message == ASK_DEADLINE) {
            failAsks(WaitingTells::isExpired);
        }
        isAheadOfQueue &= holdsTells() && hasQueuedRequests();
        if (!holdsTells()) {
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
        heldAsks.clear();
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
        if (hasQueuedRequests()) { // They are younger than the first held request, but would be handled before it.
            return false;
        }
        if (erasureCheck != null) {
            return erasureCheck.getNow(false);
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
        } else if (charge.bytes() > 0 || !held.isEmpty()) {
            charge.update(reason, held.size() - heldAsks.size(), heldBytes);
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
