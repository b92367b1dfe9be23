package dev.muster.sharding.saga;

/**
 * The options of one workflow step that the {@link Saga} needs for its decisions.
 *
 * @param maxAttempts how many times a call may fail before the step is given up
 * @param firstBackoffMillis the delay after the first failure, which doubles with each further one
 * @param canUndoUnknownOutcome whether the compensation may run without knowing whether the call took effect
 */
public record StepPolicy(
        String name,
        boolean hasCompensation,
        int maxAttempts,
        long firstBackoffMillis,
        boolean canUndoUnknownOutcome,
        StepEdges edges) {
    /** Creates the policy of a step in a plain sequence. */
    public StepPolicy(String name, boolean hasCompensation, int maxAttempts, long firstBackoffMillis) {
        this(name, hasCompensation, maxAttempts, firstBackoffMillis, false, StepEdges.NONE);
    }
}
