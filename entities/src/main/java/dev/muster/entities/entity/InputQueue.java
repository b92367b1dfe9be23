package dev.muster.entities.entity;

import dev.muster.entities.behavior.WriteBlockedException;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.ReceiverWait;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.entities.foundation.request.WaitingTellCharge;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The messages that an entity has taken from its mailbox and cannot handle yet. They wait in the {@link Stash} while it
 * recovers or writes, and in the {@link Backlog} behind a request that needs earlier work to end first. It
 * outlives a failed instance. An idle entity has none. Not thread safe.
 */
final class InputQueue {
    /** Leaves room for a few reads under any budget, which may overtake the blocked requests. */
    private static final int MIN_BACKLOG_BYTES = 4 << 10;

    private final MeteredMailbox mailbox;
    private final LocalEntities entities;
    private final Stash stash = new Stash();

    /** Null if no request is blocked. */
    private @Nullable Backlog backlog;

    /** The charge for the asks in the backlog. Its tells have their own, so that they leave room for reads. */
    private long chargedBacklogBytes;

    /** Null until a tell has been in the backlog. */
    private @Nullable WaitingTellCharge blockedTells;

    /** The hand-back that has declined all requests that are here, if any. */
    private @Nullable Predicate<RequestDelivery> offeredTo;

    InputQueue(MeteredMailbox mailbox, LocalEntities entities) {
        this.mailbox = mailbox;
        this.entities = entities;
    }

    Stash stash() {
        return stash;
    }

    boolean isEmpty() {
        return backlog == null && stash.isEmpty();
    }

    /** Thread safe; the result may be stale. */
    boolean hasBacklog() {
        return backlog != null;
    }

    @Nullable
    Backlog backlogIfPresent() {
        return backlog;
    }

    /** Returns the charge for the tells in the backlog, or null if there are none. Thread safe; may be stale. */
    @Nullable
    WaitingTellCharge blockedTells() {
        WaitingTellCharge charge = blockedTells;
        return charge == null || charge.count() == 0 ? null : charge;
    }

    /** Returns the number of requests, apart from the {@link #blockedTells}. Thread safe; the result may be stale. */
    int requestCount(boolean includesBacklog) {
        Backlog current = includesBacklog ? backlog : null;
        return stash.requestCount() + (current == null ? 0 : current.askCount());
    }

    /** Returns the estimated size of those requests. Thread safe; the result may be stale. */
    long bytes(boolean includesBacklog) {
        return stash.bytes() + (includesBacklog ? chargedBacklogBytes : 0);
    }

    /** Returns false if a new ask would wait in the backlog and has no room there. Thread safe; may be stale. */
    boolean hasRoomBehindBlocked(int bytes) {
        long heldBytes = chargedBacklogBytes;
        return heldBytes == 0
                || heldBytes + bytes <= MIN_BACKLOG_BYTES
                || entities.budget().hasRoom(MemoryUse.BLOCKED, bytes, heldBytes);
    }

    void updateBacklogCharge() {
        if (backlog == null) {
            releaseBacklogCharge();
        } else {
            setBacklogCharge(backlog.askBytes());
            setTellCharge(backlog.tellCount(), backlog.tellBytes());
        }
    }

    void releaseBacklogCharge() {
        setBacklogCharge(0);
        setTellCharge(0, 0);
    }

    private void setTellCharge(int count, long bytes) {
        if (blockedTells == null && count > 0) {
            blockedTells = new WaitingTellCharge(entities.budget(), entities.counters());
        }
        if (blockedTells != null) {
            entities.addBlockedTells(count - blockedTells.count());
            blockedTells.update(RequestObstacle.OUTBOX, count, bytes);
        }
    }

    private void setBacklogCharge(long bytes) {
        if (bytes != chargedBacklogBytes) {
            entities.budget().charge(MemoryUse.BLOCKED, bytes - chargedBacklogBytes);
            chargedBacklogBytes = bytes;
        }
    }

    /**
     * Removes the requests that {@code tryHandBack} takes, oldest first. Skips them if they were offered.
     *
     * @param onLeftBacklog receives each one that was blocked, and whether a later request has written
     */
    void handBack(Predicate<RequestDelivery> tryHandBack, BiConsumer<RequestDelivery, Boolean> onLeftBacklog) {
        if (!tryHandBack.equals(offeredTo)) {
            offeredTo = tryHandBack;
            if (backlog != null) {
                backlog.removeIf(tryHandBack, onLeftBacklog);
            }
            stash.removeIf(tryHandBack);
        }
    }

    /** Removes the requests that {@code tryTake} takes, oldest first. */
    void removeIf(Predicate<RequestDelivery> tryTake) {
        if (backlog != null) {
            backlog.removeIf(tryTake);
        }
        stash.removeIf(tryTake);
    }

    boolean hasRequests() {
        return stash.requestCount() > 0 || (backlog != null && backlog.size() > 0);
    }

    /** Returns whether a blocked request is waiting, or a stashed message that meets the condition. */
    boolean hasWork(Predicate<EntityInput> isWork) {
        return (backlog != null && !backlog.isFinished()) || stash.anyMatch(isWork);
    }

    /** Returns whether a message in the backlog or the stash meets the condition. */
    boolean anyMatch(Predicate<EntityInput> condition) {
        return (backlog != null && backlog.anyMatch(delivery -> condition.test(new RequestInput(delivery))))
                || stash.anyMatch(condition);
    }

    /** Returns whether a request to erase the entity is blocked. */
    boolean isWaitingToErase() {
        return backlog != null && backlog.isWaitingToErase();
    }

    /** Returns false if the stash is full, in which case the caller must refuse the input. */
    boolean tryStash(EntityInput input) {
        offeredTo = input.estimatedBytes() > 0 ? null : offeredTo;
        return stash.offer(input);
    }

    /** Makes a request whose turn had come the oldest one again. */
    void putBack(RequestDelivery delivery) {
        offeredTo = null;
        if (backlog == null || !backlog.tryPutBack(delivery)) {
            stash.putBack(new RequestInput(delivery));
        }
    }

    /** Keeps a request that has to wait at the head of the backlog. */
    void block(RequestDelivery delivery, WriteBlockedException blocked) {
        if (backlog == null) {
            backlog = new Backlog(entities.typeContext().settings().askTimeout(), mailbox::rejectExpired, nowNanos());
            backlog.add(delivery, nowNanos());
            scheduleTick(backlog);
        } else if (!backlog.isRunning(delivery)) { // It has bypassed the backlog in vain.
            add(backlog, delivery);
            return;
        }
        String reason = String.valueOf(blocked.getMessage());
        ReceiverWait wait = blocked.receiverWait();
        if (wait == null) {
            backlog.block(reason, blocked.kind(), blocked::canRetry);
        } else {
            backlog.blockForReceiver(reason, wait);
        }
    }

    /** Queues an ask or a tell behind the blocked request. Returns false if there is none, or it may be bypassed. */
    boolean tryQueueBehindBlocked(RequestDelivery delivery) {
        if (backlog == null || backlog.mayBypass(delivery)) {
            return false;
        }
        add(backlog, delivery);
        return true;
    }

    private void add(Backlog current, RequestDelivery delivery) {
        if (!current.add(delivery, nowNanos())) {
            entities.rejector().rejectOverloaded(delivery, current.size());
        }
    }

    /** Lets the backlog's time pass. Returns false for any message other than its tick. */
    boolean tryTick(Object message, boolean areSendersHolding) {
        if (backlog == null || message != backlog) {
            return false;
        }
        if (areSendersHolding) {
            backlog.extendReservations(nowNanos());
        }
        backlog.tick(nowNanos());
        scheduleTick(backlog);
        return true;
    }

    /** The backlog is its own tick message, so the ticks of an earlier one are ignored. */
    private void scheduleTick(Backlog current) {
        entities.scheduleOnce(Backlog.TICK_INTERVAL, () -> mailbox.tell(current));
    }

    /** Returns the next request of the backlog that can be handled now, if there is one. */
    @Nullable
    RequestDelivery pollBacklog() {
        if (backlog == null) {
            return null;
        }
        RequestDelivery next = backlog.poll(nowNanos());
        if (next == null && backlog.isFinished()) {
            backlog = null;
        }
        return next;
    }

    /** Lets the blocked request be tried again by a new instance. */
    void unblock() {
        if (backlog != null) {
            backlog.unblock();
        }
    }

    void excuseStall() {
        if (backlog != null) {
            backlog.excuseStall(nowNanos());
        }
    }

    void startHandOffGracePeriod(long graceNanos) {
        if (backlog != null) {
            backlog.startHandOffGracePeriod(nowNanos() + graceNanos);
        }
    }

    /** Passes all messages to {@code action}, in order. The queue must not be used afterward. */
    void drain(Consumer<EntityInput> action) {
        if (backlog != null) {
            backlog.drain().forEach(delivery -> action.accept(new RequestInput(delivery)));
        }
        for (EntityInput next = stash.poll(); next != null; next = stash.poll()) {
            action.accept(next);
        }
    }

    private long nowNanos() {
        return entities.platform().nanoTime();
    }
}
