package dev.muster.runtime.source;

/**
 * Fails a {@linkplain LogReader#read read} because retention has deleted the next records, or the log was truncated or
 * recreated. The partition stalls until an operator {@linkplain Source#skip skips} the loss or resets the source.
 */
public final class PositionLost extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String resumeAt;

    /** @param reason what has happened, and which offsets are affected */
    public PositionLost(String reason, String resumeAt) {
        super(reason);
        this.resumeAt = resumeAt;
    }

    /** Returns the position at which a skip continues: that of the oldest record that the source has not read. */
    public String resumeAt() {
        return resumeAt;
    }
}
