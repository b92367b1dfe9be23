package dev.muster.simulation;

/** The reason why the virtual network dropped a message. */
public enum MessageDropReason {
    /** The link lost the message. */
    LOST,
    /** The message was corrupted, so its checksum would have failed. */
    CORRUPT,
    /** The link was cut in this direction when the message was due to arrive. */
    CUT,
    /** The send queue was full, because of a bandwidth limit or a blocked sender. */
    QUEUE_FULL,
    /** The recipient was paused or slow, and its inbox was full. */
    INBOX_FULL,
    /** No process was running at the destination, the recipient had terminated, or the sender had terminated. */
    NO_NODE
}
