package dev.muster.crdt;

/** Thrown when a key or an element exceeds the size limit for replicated data. No data was changed. */
public final class TooLarge extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private final int bytes;
    private final int maxBytes;

    /**
     * Creates the exception.
     *
     * @param description the object that is too large, such as "an element of [tags]"
     * @param bytes its size in bytes
     * @param maxBytes the limit in bytes
     */
    public TooLarge(String description, int bytes, int maxBytes) {
        super(description + " must have at most " + maxBytes + " bytes, had " + bytes);
        this.bytes = bytes;
        this.maxBytes = maxBytes;
    }

    /** Returns the size of the rejected key or element in bytes. */
    public int bytes() {
        return bytes;
    }

    /** Returns the size limit in bytes. */
    public int most() {
        return maxBytes;
    }
}
