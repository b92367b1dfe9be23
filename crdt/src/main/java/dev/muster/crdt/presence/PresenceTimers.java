package dev.muster.crdt.presence;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.LongSupplier;

/** Things to do at their time, by whoever rings after it. Safe for use from any thread. */
final class PresenceTimers {
    private final LongSupplier nanoTime;
    private final long startNanos;

    /** The next first; guarded by this. */
    private final PriorityQueue<Timer> queue = new PriorityQueue<>(Comparator.comparingLong(Timer::atNanos));

    private record Timer(long atNanos, Runnable action) {}

    PresenceTimers(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.startNanos = nanoTime.getAsLong();
    }

    /** Since these alarms began, so that instants can be ordered. */
    long nowNanos() {
        return nanoTime.getAsLong() - startNanos;
    }

    /** Does this when {@link #nowNanos} has come so far. */
    synchronized void schedule(long atNanos, Runnable action) {
        queue.add(new Timer(atNanos, action));
    }

    /** Does what is due. */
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
