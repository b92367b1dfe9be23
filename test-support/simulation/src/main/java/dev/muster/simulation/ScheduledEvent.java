package dev.muster.simulation;

import org.jspecify.annotations.Nullable;

/** An event that fires at a point in virtual time. */
abstract class ScheduledEvent {
    /** The due time, set by the event queue. */
    long atNanos;

    /** The insertion order, which breaks ties between events with the same due time. Set by the event queue. */
    long sequence;

    /** The next event in the linked list of one slot of the event queue's timing wheel. */
    @Nullable
    ScheduledEvent nextInSlot;

    /** Called when virtual time reaches the due time. */
    abstract void fire();

    /** Compares by due time and then by insertion order. */
    final boolean isBefore(ScheduledEvent other) {
        return atNanos != other.atNanos ? atNanos < other.atNanos : sequence < other.sequence;
    }
}
