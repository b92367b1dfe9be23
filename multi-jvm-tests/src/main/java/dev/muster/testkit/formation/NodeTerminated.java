package dev.muster.testkit.formation;

import java.io.Serializable;

/**
 * The event that a node pushes when it has been removed from the cluster, because it was stopped or downed. Its actor
 * system terminates, but its JVM may keep running.
 */
public record NodeTerminated() implements Serializable {}
