package dev.muster.simulation;

import org.jspecify.annotations.Nullable;

/** One thing that is due at an instant. */
abstract class ScheduledEvent {
    /** When it is due; set by the agenda. */
    long atNanos;

    /** Its place among all that was ever put on the agenda; set by the agenda. */
    long sequence;

    /** The next in the same slot of the agenda. */
    @Nullable
    ScheduledEvent nextInSlot;

    /** It is due now. */
    abstract void fire();

    /** Whether it was due before {@code other}. */
    final boolean isBefore(ScheduledEvent other) {
        return atNanos != other.atNanos ? atNanos < other.atNanos : sequence < other.sequence;
    }
}
