package dev.muster.testkit.history;

import java.util.Collections;
import java.util.List;

/**
 * The consistency model of an object, which determines when a completed update must be visible to a later operation.
 * The checks of counters, sets and lost writes depend on it.
 */
public enum Consistency {
    /** An operation sees every update that completed before it started (Herlihy and Wing 1990). */
    LINEARIZABLE,
    /**
     * A client sees its own updates and everything it has already read (read-your-writes and monotonic reads; Terry et
     * al. 1994), plus every update that completed before the replicas {@linkplain History#settled() settled}. Use it
     * for clients that stay on one replica.
     */
    SESSION,
    /** An operation sees every update that completed before the replicas {@linkplain History#settled() settled}. */
    EVENTUAL;

    /**
     * Returns whether {@code later} must observe {@code earlier}, given the sorted times at which the replicas
     * converged.
     */
    boolean mustSee(RecordedCall earlier, RecordedCall later, List<Long> settledNanos) {
        if (!earlier.isOk() || earlier.endedNanos() >= later.invokedNanos()) {
            return false;
        }
        return switch (this) {
            case LINEARIZABLE -> true;
            case SESSION ->
                earlier.client().equals(later.client())
                        || hasSettledBetween(earlier.endedNanos(), later.invokedNanos(), settledNanos);
            case EVENTUAL -> hasSettledBetween(earlier.endedNanos(), later.invokedNanos(), settledNanos);
        };
    }

    private static boolean hasSettledBetween(long fromNanos, long toNanos, List<Long> settledNanos) {
        int found = Collections.binarySearch(settledNanos, fromNanos);
        int first = found >= 0 ? found : -found - 1;
        return first < settledNanos.size() && settledNanos.get(first) <= toNanos;
    }
}
