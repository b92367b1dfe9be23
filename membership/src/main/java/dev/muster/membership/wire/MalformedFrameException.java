package dev.muster.membership.wire;

/**
 * Thrown when received bytes are not a valid frame. The transport or serializer catches it, counts it and drops the
 * frame, so it never reaches a state machine.
 */
public class MalformedFrameException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception. The message should name the violated constraint and the offending value. */
    public MalformedFrameException(String message) {
        super(message);
    }
}
