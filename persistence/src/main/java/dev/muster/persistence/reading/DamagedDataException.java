package dev.muster.persistence.reading;

/** A stored value cannot be parsed, so reading it again will not help. */
public final class DamagedDataException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    public DamagedDataException(String message, Throwable cause) {
        super(message, cause);
    }
}
