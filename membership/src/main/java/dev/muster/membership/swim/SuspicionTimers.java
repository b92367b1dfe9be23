package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks the suspicion timeout of each suspect. As in Lifeguard (section IV.B), the timeout starts at its maximum, and
 * each confirmation by another node shortens it toward the minimum. All times are on the {@link LiveClock}. Not thread
 * safe.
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
     * Returns Lifeguard's suspicion timeout, {@code max(min, max - (max - min) * log(C + 1) / log(K + 1))}.
     *
     * @param confirmations C, the number of suspecting nodes other than the first
     * @param expectedConfirmations K, the number of confirmations that reduces the timeout to the minimum; if 0, the
     *     minimum applies from the start
     */
    static long timeoutNanos(long minTimeoutNanos, long maxTimeoutNanos, int confirmations, int expectedConfirmations) {
        if (expectedConfirmations == 0) {
            return minTimeoutNanos;
        }
        double fraction = StrictMath.log(confirmations + 1.0) / StrictMath.log(expectedConfirmations + 1.0);
        return Math.max(minTimeoutNanos, maxTimeoutNanos - (long) ((maxTimeoutNanos - minTimeoutNanos) * fraction));
    }

    /** Starts a suspect's timer, or restarts it for a suspicion at a higher incarnation. */
    void start(NodeId suspect, long liveNanos, long minTimeoutNanos, long maxTimeoutNanos, int expectedConfirmations) {
        put(suspect, new Suspicion(liveNanos, minTimeoutNanos, maxTimeoutNanos, expectedConfirmations, 0));
    }

    /** Sets the number of suspecting nodes other than the first. The number never decreases. */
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

    /**
     * Lowers the expected number of confirmations for all suspicions. Used when so many members are suspects that few
     * remain to confirm.
     */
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

    /** Moves a suspect's timer so that it expires at the given time. Confirmations still shorten it. */
    void postpone(NodeId suspect, long deadlineNanos) {
        Suspicion current = timers.get(suspect);
        if (current != null) {
            put(
                    suspect,
                    new Suspicion(
                            current.startedNanos() + deadlineNanos - current.deadlineNanos(),
                            current.minTimeoutNanos(),
                            current.maxTimeoutNanos(),
                            current.expectedConfirmations(),
                            current.confirmations()));
        }
    }

    int size() {
        return timers.size();
    }

    void cancel(NodeId suspect) {
        Suspicion removed = timers.remove(suspect);
        if (removed != null && removed.deadlineNanos() == earliestDeadlineNanos) {
            recomputeEarliestDeadline();
        }
    }

    /**
     * Returns the suspects whose timeout has expired, in the order in which they became suspects. Their timers remain
     * until {@link #cancel} is called.
     */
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

    /** Returns the earliest deadline on the live clock, or {@code Long.MAX_VALUE} if there are no suspects. */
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
