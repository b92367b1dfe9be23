package dev.muster.testkit.history;

/** Whether a transcript is complete. Every check returns {@link Verdict.Unknown} for one that is not. */
public enum Extent {
    /** The transcript contains every recorded event. */
    COMPLETE,
    /** Events are missing, because the history reached its capacity or the parsed text was cut off. */
    TRUNCATED
}
