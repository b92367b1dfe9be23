package dev.muster.entities.entity;

import dev.muster.entities.foundation.memory.EntityMemory;
import dev.muster.entities.foundation.memory.HeapWalk;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the estimated size of one entity in its node's {@link EntityMemory}. A new instance is measured after each
 * message, and a busy one ever less often, unless it moves many bytes. {@link LocalEntities#tick} has the rest measured.
 *
 * <p>Only the entity's thread may change it. Other threads may read stale values.
 */
final class Footprint {
    /** An activation without an instance, which waits for a timer. */
    private static final int EVICTED_BYTES = 600;

    private static final int MAX_INTERVAL = 4096;
    private static final int BYTES_PER_MESSAGE = 256;

    /** The messages during which an instance's size is still typical of those that start. */
    private static final int EARLY_MESSAGES = 2;

    /** The messages that continue a start which has waited for memory. */
    record Room(Waiter waiter) {}

    record NoRoom(Waiter waiter) {}

    /** A start that needs room, with the input that has caused it. */
    static final class Waiter implements EntityMemory.Loader {
        private final EntityMailbox mailbox;
        private final @Nullable Object trigger;
        private final EntityMemory.Load load;
        private boolean isWaiting;
        private volatile boolean hasSeenFullNode;

        private Waiter(EntityMailbox mailbox, @Nullable Object trigger) {
            this.mailbox = mailbox;
            this.trigger = trigger;
            this.load = new EntityMemory.Load(
                    this, trigger instanceof QueuedInput input ? InputCause.of(input) : InputCause.CONTROL);
        }

        @Nullable
        Object trigger() {
            return trigger;
        }

        @Override
        public void onRoom() {
            mailbox.tell(new Room(this));
        }

        @Override
        public void onFull() {
            if (!hasSeenFullNode) {
                hasSeenFullNode = true;
                mailbox.tell(new NoRoom(this));
            }
        }
    }

    enum Command {
        MEASURE
    }

    private final EntityMemory.Account account;
    private @Nullable Waiter start;
    private long bytes;
    private int messages;
    private int unmeasuredMessages;

    Footprint(EntityMemory.Account account) {
        this.account = account;
    }

    long bytes() {
        return bytes;
    }

    boolean isStale() {
        return unmeasuredMessages > 0;
    }

    /** Returns false if the start has to wait for a {@link Room} message. */
    boolean tryStart(EntityMailbox mailbox, @Nullable Object trigger) {
        Waiter waiter = new Waiter(mailbox, trigger);
        start = waiter;
        waiter.isWaiting = !account.tryBeginLoad(waiter.load);
        return !waiter.isWaiting;
    }

    /** Returns the start that is waiting for room, if any. */
    @Nullable
    Waiter waiter() {
        Waiter current = start;
        return current != null && current.isWaiting ? current : null;
    }

    void endWait(Waiter waiter) {
        waiter.isWaiting = false;
    }

    /** Is called before a new instance runs the application's code, which may wait for another entity to start. */
    void onLoaded() {
        if (start != null) {
            setBytes(account.expectedBytes());
            endLoad();
        }
    }

    void afterMessage(EntityInstance instance, int movedBytes) {
        unmeasuredMessages += 1 + movedBytes / BYTES_PER_MESSAGE;
        if (unmeasuredMessages > messages / 4) {
            measure(instance);
        }
    }

    void measure(EntityInstance instance) {
        EntityMailbox mailbox = instance.mailbox();
        HeapWalk walk = walkTimers(mailbox);
        instance.addRootsTo(walk);
        long measured = EntityMemory.ENTITY_BYTES + walk.finish() + mailbox.timerBytes() + mailbox.writeBytes();
        if (messages < EARLY_MESSAGES) {
            account.recordEstimate(measured);
        }
        messages = Math.min(4 * MAX_INTERVAL, messages + Math.min(unmeasuredMessages, 1 + messages / 4));
        unmeasuredMessages = 0;
        setBytes(measured);
    }

    /** Is called when an instance or a start has ended, and when the mailbox has closed. */
    void onInstanceClosed(EntityMailbox mailbox) {
        long timerBytes = mailbox.timerBytes();
        messages = 0;
        unmeasuredMessages = 0;
        setBytes(
                timerBytes == 0
                        ? 0
                        : EVICTED_BYTES + timerBytes + walkTimers(mailbox).finish());
        endLoad();
    }

    private HeapWalk walkTimers(EntityMailbox mailbox) {
        HeapWalk walk = new HeapWalk(account.sharedObjects(), mailbox.name().hashCode());
        mailbox.forEachFeature(feature -> walk.addRoot(feature.timerRequests()));
        return walk;
    }

    private void endLoad() {
        Waiter ended = start;
        start = null;
        if (ended != null) {
            account.endLoad(ended.load);
        }
    }

    private void setBytes(long current) {
        long change = current - bytes;
        bytes = current;
        if (change != 0) {
            account.add(change);
        }
    }
}
