package dev.muster.crdt;

/**
 * A key was asked for as one type and holds data of another, as far as this node has seen. Nothing was changed; give one of the two
 * another key.
 */
public final class WrongType extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private final String key;

    /** Says which key it is, what was wanted and what is there. */
    public WrongType(String key, String requestedType, String actualType) {
        super("Key [" + key + "] was requested as a " + requestedType + " but holds a " + actualType
                + "; use a different key for each type");
        this.key = key;
    }

    /** The key. */
    public String key() {
        return key;
    }
}
