package dev.muster.sharding.cluster.routing;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs a callback once every thread that may have seen an earlier state has left a critical section. This is the grace
 * period of read-copy-update (RCU), with two counted phases as in McKenney's sleepable RCU. It is lock-free: a sender
 * needs one atomic operation to enter and one to exit.
 *
 * <pre>
 * state:  phase (1 bit) | period active (1 bit) | threads in phase 1 (31 bits) | threads in phase 0 (31 bits)
 * idle --claim, take callbacks--&gt; claimed --flip phase--&gt; draining --old count is 0, run callbacks--&gt; idle
 * </pre>
 *
 * <p>Safety: a writer changes a volatile field and then calls {@link #afterGracePeriod}; a sender enters and then reads
 * that field. All updates of the state are atomic read-modify-writes, so they are totally ordered and each happens
 * before the next. The writer's callback is taken before the phase flips, so a sender that enters after the flip sees
 * the change. A sender that entered before the flip has either left or is counted in the old phase, which no thread can
 * enter anymore. The callback runs after the update that brings the old count to 0, and thus after everything that
 * sender did inside. The new phase is empty at the flip, because the previous period drained it.
 *
 * <p>A callback registered during an active period waits for the next period, because threads in the current phase may
 * have entered before the change. No callback is lost: it is added to the list before the state is read, and the thread
 * that ends a period checks the list after clearing the active bit. Callbacks run before their period ends, so they run
 * one at a time, in registration order.
 */
public final class GracePeriodGate {
    private static final int COUNT_BITS = 31;
    private static final long COUNT_MASK = (1L << COUNT_BITS) - 1;
    private static final long PHASE_BIT = 1L << 63;
    private static final long PERIOD_ACTIVE_BIT = 1L << 62;

    private final AtomicLong state = new AtomicLong();
    private final AtomicReference<@Nullable CallbackNode> pendingCallbacks = new AtomicReference<>();
    /**
     * The callbacks of the active period. The atomic updates of the state publish them from the thread that starts the
     * period to the one that ends it.
     */
    private @Nullable CallbackNode activeCallbacks;

    private record CallbackNode(Runnable callback, @Nullable CallbackNode link) {}

    /**
     * Enters the gate and returns a ticket, which must be passed to {@link #exit} exactly once. At most 2<sup>31</sup>
     * - 1 callers may be inside.
     */
    public int enter() {
        while (true) {
            long currentState = state.get();
            int phase = phaseOf(currentState);
            if (state.compareAndSet(currentState, currentState + countUnit(phase))) {
                return phase;
            }
        }
    }

    /** Leaves the gate. If this ends a grace period, its callbacks run on the calling thread. */
    public void exit(int ticket) {
        long currentState = state.addAndGet(-countUnit(ticket));
        if (isDrained(currentState, ticket)) {
            finishPeriodAndStartNext();
        }
    }

    /**
     * Runs the callback once all threads that are currently inside have left: on the calling thread if there are none,
     * and otherwise on the last thread to leave. The callback must be short and must not throw.
     */
    public void afterGracePeriod(Runnable callback) {
        CallbackNode link;
        do {
            link = pendingCallbacks.get();
        } while (!pendingCallbacks.compareAndSet(link, new CallbackNode(callback, link)));
        startPeriodIfNeeded();
    }

    /**
     * Starts a grace period for the pending callbacks. If a period is already active, the thread that ends it calls
     * this again.
     */
    private void startPeriodIfNeeded() {
        while (pendingCallbacks.get() != null) {
            long currentState = state.get();
            if ((currentState & PERIOD_ACTIVE_BIT) != 0) {
                return;
            }
            if (state.compareAndSet(currentState, currentState | PERIOD_ACTIVE_BIT)) {
                activeCallbacks = pendingCallbacks.getAndSet(null);
                int oldPhase = phaseOf(currentState);
                if (!isDrained(flipPhase(), oldPhase)) {
                    return;
                }
                finishPeriod();
            }
        }
    }

    private void finishPeriodAndStartNext() {
        finishPeriod();
        startPeriodIfNeeded();
    }

    private void finishPeriod() {
        CallbackNode callbacks = activeCallbacks;
        activeCallbacks = null;
        try {
            runInOrder(callbacks);
        } finally {
            state.getAndAdd(-PERIOD_ACTIVE_BIT);
        }
    }

    /** Reverses the list, so that the oldest callback runs first. */
    private static void runInOrder(@Nullable CallbackNode callbacks) {
        CallbackNode ordered = null;
        for (CallbackNode next = callbacks; next != null; next = next.link()) {
            ordered = new CallbackNode(next.callback(), ordered);
        }
        for (CallbackNode next = ordered; next != null; next = next.link()) {
            next.callback().run();
        }
    }

    /** Adding the highest bit flips it, because the carry is discarded. */
    private long flipPhase() {
        return state.addAndGet(PHASE_BIT);
    }

    /** Returns whether an active period has flipped away from this phase and no thread remains in it. */
    private static boolean isDrained(long currentState, int phase) {
        return (currentState & PERIOD_ACTIVE_BIT) != 0
                && phaseOf(currentState) != phase
                && countOf(currentState, phase) == 0;
    }

    private static int phaseOf(long currentState) {
        return (int) (currentState >>> 63);
    }

    private static long countOf(long currentState, int phase) {
        return currentState >>> (phase * COUNT_BITS) & COUNT_MASK;
    }

    private static long countUnit(int phase) {
        return 1L << (phase * COUNT_BITS);
    }
}
