package dev.muster.workflows.saga;

import java.util.List;

/**
 * The options of one workflow step that the {@link Saga} needs for its decisions.
 *
 * @param maxAttempts how many times a call may fail before the step is given up
 * @param firstBackoffMillis the delay after the first failure, which doubles with each further one
 * @param canUndoUnknownOutcome whether the compensation may run without knowing whether the call took effect
 * @param parallelBranches the names of the branches of a {@code parallel} step; empty for any other step
 */
public record StepPolicy(
        String name,
        boolean hasCompensation,
        int maxAttempts,
        long firstBackoffMillis,
        boolean canUndoUnknownOutcome,
        StepEdges edges,
        List<String> parallelBranches) {}
