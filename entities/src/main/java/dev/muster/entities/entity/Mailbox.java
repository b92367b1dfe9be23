package dev.muster.entities.entity;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.function.Predicate;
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
    private static final MessageNode IDLE = new InternalInput("idle");
    private static final MessageNode CLOSED = new InternalInput("closed");
    private static final VarHandle HEAD = findHeadHandle();

    private volatile @Nullable MessageNode head = IDLE;

    enum EnqueueResult {
        /** The message was enqueued in an idle mailbox, so the caller must schedule the consumer. */
        NEEDS_SCHEDULING,
        /** The message was enqueued, and the consumer is already scheduled or running. */
        ALREADY_SCHEDULED,
        /** The message was not enqueued, because the mailbox is permanently closed. */
        CLOSED
    }

    /** A list node. After {@link #drain}, {@code next} points to the message that arrived after this one. */
    abstract static class MessageNode implements EntityInput {
        private @Nullable MessageNode next;

        /** The requests in this node and the earlier ones of its stack, and their estimated size. */
        private int stackedRequests;

        private long stackedBytes;

        /** Returns the next message and unlinks it, so that a stashed node keeps no others in memory. */
        final @Nullable MessageNode takeNext() {
            MessageNode taken = next;
            next = null;
            return taken;
        }

        /** Joins two drained lists. */
        static @Nullable MessageNode concat(@Nullable MessageNode first, @Nullable MessageNode second) {
            if (first == null || second == null) {
                return first == null ? second : first;
            }
            MessageNode last = first;
            while (last.next != null) {
                last = last.next;
            }
            last.next = second;
            return first;
        }

        /** Returns a drained list without the messages that {@code tryRemove} takes. */
        static @Nullable MessageNode removeIf(@Nullable MessageNode list, Predicate<EntityInput> tryRemove) {
            MessageNode beforeFirst = new InternalInput("start");
            beforeFirst.next = list;
            MessageNode kept = beforeFirst;
            while (kept.next != null) {
                if (tryRemove.test(kept.next)) {
                    kept.next = kept.next.next;
                } else {
                    kept = kept.next;
                }
            }
            return beforeFirst.next;
        }

        final int stackedRequests() {
            return stackedRequests;
        }

        final long stackedBytes() {
            return stackedBytes;
        }
    }

    /** Adds a node that has never been enqueued. Thread safe. */
    final EnqueueResult enqueue(MessageNode node) {
        int bytes = node.estimatedBytes();
        while (true) {
            MessageNode previous = head;
            if (previous == CLOSED) {
                return EnqueueResult.CLOSED;
            }
            node.next = previous == IDLE ? null : previous;
            long bytesBefore = previous == null ? 0 : previous.stackedBytes;
            node.stackedRequests = (previous == null ? 0 : previous.stackedRequests) + Integer.signum(bytes);
            node.stackedBytes = bytesBefore + bytes;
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
    final @Nullable MessageNode peek() {
        return head;
    }

    /**
     * Removes all messages and returns them as a list, oldest first, or returns null if there are none. Only the
     * running consumer may call this.
     */
    final @Nullable MessageNode drain() {
        MessageNode latest = head == null ? null : (MessageNode) HEAD.getAndSet(this, null);
        if (latest != null) {
            onStackTaken(latest.stackedRequests, latest.stackedBytes);
        }
        MessageNode first = null;
        while (latest != null) {
            MessageNode earlier = latest.next;
            latest.next = first;
            first = latest;
            latest = earlier;
        }
        return first;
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
            return MethodHandles.lookup().findVarHandle(Mailbox.class, "head", MessageNode.class);
        } catch (ReflectiveOperationException impossible) {
            throw new LinkageError("Failed to look up the field Mailbox.head", impossible);
        }
    }
}
