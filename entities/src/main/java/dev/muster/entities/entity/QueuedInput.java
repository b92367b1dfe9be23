package dev.muster.entities.entity;

import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.queue.RequestQueue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A message in an entity's mailbox or queue. It is the mailbox's own list node, so it costs no further allocation. The
 * mailbox knows only its size; what is done with it is the business of a subclass.
 */
abstract class QueuedInput implements RequestQueue.Input {
    /** After {@link #reverse}, this is the message that arrived after this one. */
    private @Nullable QueuedInput next;

    /** The requests in this node and the earlier ones of its stack, and their estimated size. */
    private int stackedRequests;

    private long stackedBytes;

    /** Returns a node that is no message. */
    static QueuedInput newMarker() {
        return new QueuedInput() {};
    }

    @Override
    public @Nullable RequestDelivery request() {
        return null;
    }

    /** Returns the memory that is charged while the input waits, or 0 if it counts toward no limit of the queues. */
    final int estimatedBytes() {
        RequestDelivery request = request();
        return request == null ? 0 : request.estimatedBytes();
    }

    /** Lets {@code tryTake} answer the input or take it over, if it has a sender. Returns whether that has happened. */
    final boolean offerTo(Predicate<RequestDelivery> tryTake) {
        RequestDelivery request = request();
        return request != null && tryTake.test(request);
    }

    /** Puts this node on top of a stack, which may be empty. */
    final void stackOn(@Nullable QueuedInput top, int bytes) {
        next = top;
        stackedRequests = (top == null ? 0 : top.stackedRequests) + Integer.signum(bytes);
        stackedBytes = (top == null ? 0 : top.stackedBytes) + bytes;
    }

    /** Turns a stack into a list that starts with its oldest node. */
    static @Nullable QueuedInput reverse(@Nullable QueuedInput top) {
        QueuedInput first = null;
        for (QueuedInput latest = top; latest != null; ) {
            QueuedInput earlier = latest.next;
            latest.next = first;
            first = latest;
            latest = earlier;
        }
        return first;
    }

    /** Returns the next message and unlinks it, so that a queued node keeps no others in memory. */
    final @Nullable QueuedInput takeNext() {
        QueuedInput taken = next;
        next = null;
        return taken;
    }

    /** Joins two drained lists. */
    static @Nullable QueuedInput concat(@Nullable QueuedInput first, @Nullable QueuedInput second) {
        if (first == null || second == null) {
            return first == null ? second : first;
        }
        QueuedInput last = first;
        while (last.next != null) {
            last = last.next;
        }
        last.next = second;
        return first;
    }

    /** Returns a drained list without the messages that {@code tryRemove} takes. */
    static @Nullable QueuedInput removeIf(@Nullable QueuedInput list, Predicate<QueuedInput> tryRemove) {
        QueuedInput beforeFirst = newMarker();
        beforeFirst.next = list;
        QueuedInput kept = beforeFirst;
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
