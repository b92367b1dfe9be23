package dev.muster.testkit.control;

import java.io.Serializable;

/**
 * A marker for events that were dropped because they were pushed faster than they could be consumed.
 *
 * @param events the number of dropped events, at least 1
 */
public record DroppedEvents(long events) implements Serializable {
    public DroppedEvents {
        if (events < 1) {
            throw new IllegalArgumentException("events must be at least 1, was " + events);
        }
    }
}
