package dev.muster.runtime.tls;

import org.jspecify.annotations.Nullable;

/** A PEM file cannot be used. The message gives the cause and the remedy, and never contains key material. */
final class PemException extends Exception {
    private static final long serialVersionUID = 1L;

    PemException(String reason) {
        this(reason, null);
    }

    PemException(String reason, @Nullable Throwable cause) {
        super(reason, cause);
    }
}
