package dev.muster.testkit.stall;

import java.io.Serializable;

/**
 * The event that a forked JVM pushes after its threads ran late, because it was stopped, starved of CPU time or paused
 * by garbage collection.
 *
 * @param startNanos the {@link System#nanoTime} at which a thread should have run
 * @param lengthNanos how much later it ran, at least 100 ms
 */
public record StallReport(long startNanos, long lengthNanos) implements Serializable {
    public StallReport {
        if (lengthNanos < 0) {
            throw new IllegalArgumentException("lengthNanos must not be negative, was " + lengthNanos);
        }
    }
}
