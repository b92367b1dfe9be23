package dev.muster.persistence.reading;

import org.jspecify.annotations.Nullable;

/** A stored value cannot be parsed, so reading it again will not help. */
public final class DamagedDataException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    public DamagedDataException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
