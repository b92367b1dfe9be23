package dev.muster.sharding.saga;

/**
 * What the code says about a step.
 *
 * @param attempts how often a call is tried before the workflow is taken back
 * @param pauseMillis after the first failure; it doubles with each further one
 */
public record StepRule(String name, boolean hasUndo, int attempts, long pauseMillis) {}
