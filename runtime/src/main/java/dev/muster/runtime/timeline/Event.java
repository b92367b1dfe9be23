package dev.muster.runtime.timeline;

import static java.util.Objects.requireNonNull;

import java.time.Instant;

/**
 * An entry in a node's {@link Timeline}.
 *
 * @param sequence the event's position in the timeline; starts at 1 and has no gaps
 * @param at when the event was recorded, by the node's clock
 * @param kind a short lower-case category to filter by, such as {@code member} or {@code shard}
 * @param text a human-readable description on one line
 */
public record Event(long sequence, Instant at, String kind, String text) {
    /**
     * Validates the arguments.
     *
     * @throws IllegalArgumentException if {@code sequence} is not positive or {@code kind} is blank
     */
    public Event {
        if (sequence < 1) {
            throw new IllegalArgumentException("sequence must be positive, was " + sequence);
        }
        requireNonNull(at, "at");
        if (kind.isBlank()) {
            throw new IllegalArgumentException("kind must not be blank");
        }
        requireNonNull(text, "text");
    }
}
