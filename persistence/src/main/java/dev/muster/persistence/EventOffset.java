package dev.muster.persistence;

/**
 * A reader's position in an {@link EventLog}. Store {@link #text} together with your projection, ideally in the same
 * transaction, and resume from {@code new EventOffset(text)} after a restart.
 *
 * @param text an opaque value without line breaks, valid only for the store that produced it, and after a
 *     restore only if the backup had reached it; empty for the start of
 *     the log
 */
public record EventOffset(String text) {
    /** The offset before the first event. */
    public static final EventOffset START = new EventOffset("");
}
