package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * How long each suspect still has. The time is Lifeguard's (section IV.B): it starts at the most, and each confirmation by
 * another suspecting node shortens it, down to the least. It is measured on the {@link LiveClock}. Not thread safe.
 */
final class SuspicionTimers {
    private record Suspicion(
            long startedNanos,
            long minTimeoutNanos,
            long maxTimeoutNanos,
            int expectedConfirmations,
            int confirmations) {
        long deadlineNanos() {
            return startedNanos + timeoutNanos(minTimeoutNanos, maxTimeoutNanos, confirmations, expectedConfirmations);
        }
    }

    private static final long NEVER = Long.MAX_VALUE;

    private final Map<NodeId, Suspicion> timers = new LinkedHashMap<>();
    private long earliestDeadlineNanos = NEVER;

    /**
     * Lifeguard's timeout: {@code max(least, most - (most - least) * log(C + 1) / log(K + 1))}.
     *
     * @param confirmations C, the suspecting nodes beside the first
     * @param expectedConfirmations K, how many of them make it the least; with 0 it is the least from the start
     */
    static long timeoutNanos(long minTimeoutNanos, long maxTimeoutNanos, int confirmations, int expectedConfirmations) {
        if (expectedConfirmations == 0) {
            return minTimeoutNanos;
        }
        double fraction = StrictMath.log(confirmations + 1.0) / StrictMath.log(expectedConfirmations + 1.0);
        return Math.max(minTimeoutNanos, maxTimeoutNanos - (long) ((maxTimeoutNanos - minTimeoutNanos) * fraction));
    }

    /** Begins a suspicion, or begins it anew at a higher incarnation. */
    void start(NodeId suspect, long liveNanos, long minTimeoutNanos, long maxTimeoutNanos, int expectedConfirmations) {
        put(suspect, new Suspicion(liveNanos, minTimeoutNanos, maxTimeoutNanos, expectedConfirmations, 0));
    }

    /** As many nodes as {@code confirmations} confirm it, beside the first suspecting node. */
    void setConfirmations(NodeId suspect, int confirmations) {
        Suspicion current = timers.get(suspect);
        if (current != null && confirmations > current.confirmations()) {
            put(
                    suspect,
                    new Suspicion(
                            current.startedNanos(),
                            current.minTimeoutNanos(),
                            current.maxTimeoutNanos(),
                            current.expectedConfirmations(),
                            confirmations));
        }
    }

    /** Only so many could still confirm, as the others are suspects themselves: no suspicion waits for more. */
    void capExpectedConfirmations(int confirmations) {
        for (NodeId suspect : List.copyOf(timers.keySet())) {
            Suspicion current = timers.get(suspect);
            if (current != null && current.expectedConfirmations() > confirmations) {
                put(
                        suspect,
                        new Suspicion(
                                current.startedNanos(),
                                current.minTimeoutNanos(),
                                current.maxTimeoutNanos(),
                                confirmations,
                                current.confirmations()));
            }
        }
    }

    /** How many suspects there are. */
    int size() {
        return timers.size();
    }

    void cancel(NodeId suspect) {
        Suspicion removed = timers.remove(suspect);
        if (removed != null && removed.deadlineNanos() == earliestDeadlineNanos) {
            recomputeEarliestDeadline();
        }
    }

    /** The suspects whose time is over, in the order in which they became suspects. They stay until {@link #cancel}. */
    List<NodeId> overdueSuspects(long liveNanos) {
        List<NodeId> overdue = new ArrayList<>();
        if (earliestDeadlineNanos == NEVER || liveNanos - earliestDeadlineNanos < 0) {
            return overdue;
        }
        timers.forEach((suspect, suspicion) -> {
            if (liveNanos - suspicion.deadlineNanos() >= 0) {
                overdue.add(suspect);
            }
        });
        return overdue;
    }

    /** When, in live time, the first suspicion ends; {@code Long.MAX_VALUE} without any. */
    long earliestDeadlineNanos() {
        return earliestDeadlineNanos;
    }

    private void put(NodeId suspect, Suspicion updated) {
        Suspicion previous = timers.put(suspect, updated);
        if (earliestDeadlineNanos == NEVER || updated.deadlineNanos() - earliestDeadlineNanos < 0) {
            earliestDeadlineNanos = updated.deadlineNanos();
        } else if (previous != null && previous.deadlineNanos() == earliestDeadlineNanos) {
            recomputeEarliestDeadline();
        }
    }

    private void recomputeEarliestDeadline() {
        earliestDeadlineNanos = NEVER;
        for (Suspicion suspicion : timers.values()) {
            if (earliestDeadlineNanos == NEVER || suspicion.deadlineNanos() - earliestDeadlineNanos < 0) {
                earliestDeadlineNanos = suspicion.deadlineNanos();
            }
        }
    }
}
