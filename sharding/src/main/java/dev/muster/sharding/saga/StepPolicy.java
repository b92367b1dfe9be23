package dev.muster.sharding.saga;

/**
 * What the code says about a step.
 *
 * @param maxAttempts how often a call is tried before the workflow is taken back
 * @param firstBackoffMillis after the first failure; it doubles with each further one
 */
public record StepPolicy(String name, boolean hasCompensation, int maxAttempts, long firstBackoffMillis) {}
