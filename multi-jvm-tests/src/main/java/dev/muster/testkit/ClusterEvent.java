package dev.muster.testkit;

import java.io.Serializable;
import java.util.Optional;

/**
 * An event that a node pushed to the test: a value passed to {@link Probe#push}, or one of the kit's own reports
 * of a membership change.
 *
 * @param node the name of the node that pushed the event
 * @param nanos the {@link System#nanoTime} of the push; compare it with other readings by subtraction
 * @param value the pushed value
 */
public record ClusterEvent(String node, long nanos, Serializable value) {
    /** Returns whether the value is an instance of {@code type}. */
    public boolean is(Class<?> type) {
        return type.isInstance(value);
    }

    /** Returns the value if it is an instance of {@code type}, or else an empty optional. */
    public <T> Optional<T> as(Class<T> type) {
        return type.isInstance(value) ? Optional.of(type.cast(value)) : Optional.empty();
    }
}
