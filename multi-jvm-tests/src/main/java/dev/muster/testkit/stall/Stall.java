package dev.muster.testkit.stall;

import java.time.Duration;

/**
 * A period in which a forked JVM or the test's own JVM did not run, and which the kit did not cause.
 *
 * @param source the JVM, such as {@code n1 (pid 4711)} or {@code conductor}
 * @param startNanos the {@link System#nanoTime} at which the stall began
 * @param lengthNanos its length, or its length so far if it is ongoing
 */
public record Stall(String source, long startNanos, long lengthNanos) {
    public Duration length() {
        return Duration.ofNanos(lengthNanos);
    }

    @Override
    public String toString() {
        return source + " stalled for " + length().toMillis() / 1000.0 + " s";
    }
}
