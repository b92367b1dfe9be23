package dev.muster.membership.store;

/** Fails a write that the journal has refused without storing anything, for example because it cannot be serialized. */
public final class RejectedWriteException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final long sequenceNr;

    public RejectedWriteException(long sequenceNr, Throwable cause) {
        super(cause);
        this.sequenceNr = sequenceNr;
    }

    /** Returns the sequence number of the first entry that was refused. */
    public long sequenceNr() {
        return sequenceNr;
    }
}
