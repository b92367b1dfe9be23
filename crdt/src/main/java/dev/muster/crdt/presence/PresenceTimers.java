package dev.muster.crdt.presence;

import dev.muster.membership.marker.GuardedBy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.LongSupplier;

/**
 * A queue of actions scheduled for later. It has no thread of its own: actions run on the thread that calls
 * {@link #runDueActions}. Thread safe.
 */
final class PresenceTimers {
    private final LongSupplier nanoTime;
    private final Runnable onScheduled;
    private final long startNanos;

    /** Ordered by due time. */
    @GuardedBy("this")
    private final PriorityQueue<Timer> queue = new PriorityQueue<>(Comparator.comparingLong(Timer::atNanos));

    private record Timer(long atNanos, Runnable action) {}

    PresenceTimers(LongSupplier nanoTime, Runnable onScheduled) {
        this.onScheduled = onScheduled;
        this.nanoTime = nanoTime;
        this.startNanos = nanoTime.getAsLong();
    }

    /**
     * Returns the nanoseconds since this object was created. Unlike raw {@code nanoTime} values, the results can be
     * compared directly.
     */
    long nowNanos() {
        return nanoTime.getAsLong() - startNanos;
    }

    /** Schedules the action to run once {@link #nowNanos} reaches {@code atNanos}. */
    synchronized void schedule(long atNanos, Runnable action) {
        queue.add(new Timer(atNanos, action));
        onScheduled.run();
    }

    synchronized boolean isEmpty() {
        return queue.isEmpty();
    }

    /** Returns the time until the next action is due, or {@link Long#MAX_VALUE} if there is none. */
    synchronized long idleNanos() {
        Timer next = queue.peek();
        return next == null ? Long.MAX_VALUE : Math.max(0, next.atNanos - nowNanos());
    }

    void runDueActions() {
        removeDue(nowNanos()).forEach(timer -> timer.action.run());
    }

    private synchronized List<Timer> removeDue(long nowNanos) {
        List<Timer> due = new ArrayList<>();
        for (Timer next = queue.peek(); next != null && next.atNanos <= nowNanos; next = queue.peek()) {
            due.add(queue.remove());
        }
        return due;
    }
}
