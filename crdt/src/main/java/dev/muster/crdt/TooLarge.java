package dev.muster.crdt;

/** A key or an element has more bytes than replicated data takes. Nothing was changed. */
public final class TooLarge extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private final int bytes;
    private final int maxBytes;

    /** Says what it is, as in "an element of [tags]", how many bytes it has and how many it may have. */
    public TooLarge(String description, int bytes, int maxBytes) {
        super(description + " must have at most " + maxBytes + " bytes, had " + bytes);
        this.bytes = bytes;
        this.maxBytes = maxBytes;
    }

    /** How many it has. */
    public int bytes() {
        return bytes;
    }

    /** How many it may have. */
    public int most() {
        return maxBytes;
    }
}
