package dev.muster.entities.entity;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/**
 * A lock-free FIFO queue with many producers and one consumer at a time. It is a linked stack (Treiber, "Systems
 * Programming: Coping with Parallelism", 1986) that the consumer removes as a whole and reverses. The single field
 * {@code head} holds both the messages and the scheduling state:
 *
 * <pre>
 *   IDLE --enqueue--&gt; node --drain--&gt; null --enqueue--&gt; node ...
 *    ^                                 |  \
 *    +---------- trySetIdle -----------+   `--tryClose--&gt; CLOSED
 * </pre>
 *
 * <p>The producer that replaces IDLE schedules the consumer. {@code trySetIdle} and {@code tryClose} fail if a message
 * has arrived since the last drain, so no message can be lost: either the mailbox closes and the producer sees that, or
 * the message is enqueued and the consumer keeps running.
 */
class Mailbox {
    private static final QueuedInput IDLE = QueuedInput.newMarker();
    private static final QueuedInput CLOSED = QueuedInput.newMarker();
    private static final VarHandle HEAD = findHeadHandle();

    private volatile @Nullable QueuedInput head = IDLE;

    enum EnqueueResult {
        /** The message was enqueued in an idle mailbox, so the caller must schedule the consumer. */
        NEEDS_SCHEDULING,
        /** The message was enqueued, and the consumer is already scheduled or running. */
        ALREADY_SCHEDULED,
        /** The message was not enqueued, because the mailbox is permanently closed. */
        CLOSED
    }

    /** Adds a node that has never been enqueued. Thread safe. */
    final EnqueueResult enqueue(QueuedInput node) {
        int bytes = node.estimatedBytes();
        while (true) {
            QueuedInput previous = head;
            if (previous == CLOSED) {
                return EnqueueResult.CLOSED;
            }
            node.stackOn(previous == IDLE ? null : previous, bytes);
            long bytesBefore = previous == null ? 0 : previous.stackedBytes();
            if (HEAD.compareAndSet(this, previous, node)) {
                onStackGrown(bytesBefore, bytesBefore + bytes);
                return previous == IDLE ? EnqueueResult.NEEDS_SCHEDULING : EnqueueResult.ALREADY_SCHEDULED;
            }
        }
    }

    /** Is called by a producer that has added a message. */
    void onStackGrown(long fromBytes, long toBytes) {}

    /** Is called by the consumer that has removed all messages. */
    void onStackTaken(int requests, long bytes) {}

    /** Returns whether the mailbox is empty and its consumer is not scheduled. Thread safe; the result may be stale. */
    final boolean isIdle() {
        return head == IDLE;
    }

    /** Thread safe; a mailbox never opens again. */
    public final boolean isClosed() {
        return head == CLOSED;
    }

    /** Returns the top of the stack, which has the totals of all messages in it. Thread safe; may be stale. */
    final @Nullable QueuedInput peek() {
        return head;
    }

    /**
     * Removes all messages and returns them as a list, oldest first, or returns null if there are none. Only the
     * running consumer may call this.
     */
    final @Nullable QueuedInput drain() {
        QueuedInput latest = head == null ? null : (QueuedInput) HEAD.getAndSet(this, null);
        if (latest != null) {
            onStackTaken(latest.stackedRequests(), latest.stackedBytes());
        }
        return QueuedInput.reverse(latest);
    }

    /**
     * Marks the drained mailbox as idle, unless a message has arrived. Only the consumer may call this, and after a
     * success another thread may run it.
     */
    final boolean trySetIdle() {
        return HEAD.compareAndSet(this, null, IDLE);
    }

    /** Permanently closes the drained mailbox, unless a message has arrived. Only the consumer may call this. */
    final boolean tryClose() {
        return HEAD.compareAndSet(this, null, CLOSED);
    }

    private static VarHandle findHeadHandle() {
        try {
            return MethodHandles.lookup().findVarHandle(Mailbox.class, "head", QueuedInput.class);
        } catch (ReflectiveOperationException impossible) {
            throw new LinkageError("Failed to look up the field Mailbox.head", impossible);
        }
    }
}
