package dev.muster.crdt;

/**
 * Thrown when a key is requested as one type but holds data of another type in this node's copy. No data was changed.
 * Use a different key for one of the two values.
 */
public final class WrongType extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private final String key;

    /** Creates the exception for a key that was requested as {@code requestedType} but holds an {@code actualType}. */
    public WrongType(String key, String requestedType, String actualType) {
        super("Key [" + key + "] was requested as a " + requestedType + " but holds a " + actualType
                + "; use a different key for each type");
        this.key = key;
    }

    /** Returns the key that was requested. */
    public String key() {
        return key;
    }
}
