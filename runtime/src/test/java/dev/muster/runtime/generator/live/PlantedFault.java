package dev.muster.runtime.generator.live;

/** A defect that a {@link Probe} simulates between Muster and the checks, to show that they would find it. */
public enum PlantedFault {
    NONE,
    /** A watch delivers the value of a write that has not committed. */
    WATCH_AHEAD_OF_COMMIT,
    /** A watch delivers an earlier value again. */
    WATCH_BACK_IN_TIME,
    /** A watch starts from a value that an acknowledged write has replaced. */
    WATCH_STARTS_STALE,
    /** A watch stops after its second element. */
    WATCH_STALLS,
    EVENT_DROPPED,
    EVENT_REPEATED,
    /** A gap is reported in place of an event that is still stored. */
    EVENT_REPLACED_BY_GAP,
    EVENT_GAP_HIDDEN,
    MESSAGE_DROPPED,
    MESSAGE_GAP_HIDDEN
}
