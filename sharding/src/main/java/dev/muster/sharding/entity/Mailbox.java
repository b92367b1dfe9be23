package dev.muster.sharding.entity;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/**
 * Messages from many threads, taken by one at a time, in the order in which they were put. Lock-free: a stack of links (Treiber,
 * "Systems Programming: Coping with Parallelism", 1986) that its owner takes as a whole and turns round. One word says everything:
 *
 * <pre>
 *   newest:  RESTING --put: FIRST--&gt; a link --take--&gt; null --put: BEHIND--&gt; a link       (whoever put the first has the owner run)
 *               ^                                      |  \
 *               +--------------- rest -----------------+   `--close--&gt; CLOSED           (both fail when a message has come)
 * </pre>
 *
 * <p>So an owner that leaves can neither overlook a message nor leave one behind: either it closes the mailbox, and whoever puts finds it
 * closed, or there is a message, and it stays.
 */
class Mailbox {
    private static final MessageNode IDLE = new MessageNode("idle");
    private static final MessageNode CLOSED = new MessageNode("closed");
    private static final VarHandle HEAD = findHeadHandle();

    private volatile @Nullable MessageNode head = IDLE;

    /** What became of a message that was put. */
    enum EnqueueResult {
        /** It is in, and nobody runs the owner: whoever put it must see to that. */
        NEEDS_SCHEDULING,
        /** It is in, and the owner will come to it. */
        ALREADY_SCHEDULED,
        /** It is not in, and never will be. */
        CLOSED
    }

    /** A message, and after {@link #drain} the one that came next. */
    static final class MessageNode {
        private final Object message;
        private @Nullable MessageNode next;

        private MessageNode(Object message) {
            this.message = message;
        }

        Object message() {
            return message;
        }

        @Nullable
        MessageNode next() {
            return next;
        }
    }

    /** Puts a message in, from any thread. */
    final EnqueueResult enqueue(Object message) {
        MessageNode node = new MessageNode(message);
        while (true) {
            MessageNode previous = head;
            if (previous == CLOSED) {
                return EnqueueResult.CLOSED;
            }
            node.next = previous == IDLE ? null : previous;
            if (HEAD.compareAndSet(this, previous, node)) {
                return previous == IDLE ? EnqueueResult.NEEDS_SCHEDULING : EnqueueResult.ALREADY_SCHEDULED;
            }
        }
    }

    /** Whether it is empty and nobody runs the owner. For any thread, which may be told what was so a moment ago. */
    final boolean isIdle() {
        return head == IDLE;
    }

    /** For the owner while it runs: takes out all there is, the earliest message first; null when there is none. */
    final @Nullable MessageNode drain() {
        MessageNode latest = head == null ? null : (MessageNode) HEAD.getAndSet(this, null);
        MessageNode first = null;
        while (latest != null) {
            MessageNode earlier = latest.next;
            latest.next = first;
            first = latest;
            latest = earlier;
        }
        return first;
    }

    /** For the owner when it has taken all: goes to rest, unless a message has come. After that another thread may run it. */
    final boolean trySetIdle() {
        return HEAD.compareAndSet(this, null, IDLE);
    }

    /** For the owner when it has taken all: takes no message ever again, unless one has come. */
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
