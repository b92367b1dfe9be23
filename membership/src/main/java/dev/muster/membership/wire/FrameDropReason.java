package dev.muster.membership.wire;

import org.slf4j.event.Level;

/** The reason why a frame was dropped. The constant names are published in metric names. */
public enum FrameDropReason {
    /** The received frame was longer than {@link ControlFrame#MAX_BYTES}. */
    OVERSIZED(Level.WARN),
    /** The frame had an unknown serializer manifest, presumably from a newer version. */
    UNKNOWN_KIND(Level.DEBUG),
    /** The frame could not be decoded. */
    MALFORMED(Level.WARN),
    /** The frame came from a cluster with a different name. */
    OTHER_CLUSTER(Level.WARN),
    /** The outgoing frame was empty or longer than {@link ControlFrame#MAX_BYTES}, so it was not sent. */
    UNSENDABLE(Level.WARN);

    private final Level logLevel;

    FrameDropReason(Level logLevel) {
        this.logLevel = logLevel;
    }

    /** Returns the level at which drops for this reason are logged. */
    Level logLevel() {
        return logLevel;
    }
}
