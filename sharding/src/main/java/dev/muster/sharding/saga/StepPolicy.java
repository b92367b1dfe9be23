package dev.muster.sharding.saga;

/**
 * The options of one workflow step that the {@link Saga} needs for its decisions.
 *
 * @param maxAttempts how many times a call may fail before the workflow is aborted
 * @param firstBackoffMillis the delay after the first failure, which doubles with each further one
 */
public record StepPolicy(String name, boolean hasCompensation, int maxAttempts, long firstBackoffMillis) {}
