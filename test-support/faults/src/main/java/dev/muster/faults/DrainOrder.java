package dev.muster.faults;

/** The order in which a slow node handles its pending messages and timers; see {@link Slowness}. */
public enum DrainOrder {
    /**
     * Handles all pending messages before any timer. Timers starve if messages arrive faster than the node handles
     * them.
     */
    MESSAGES_FIRST,
    /** Handles messages and timers in the order in which they became due, like a single mailbox. */
    BY_TIME,
    /** Handles due timers before messages, as if incoming messages had to pass through a starved network thread. */
    TIMERS_FIRST
}
