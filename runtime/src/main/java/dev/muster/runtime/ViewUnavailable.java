package dev.muster.runtime;

import org.jspecify.annotations.Nullable;

/**
 * Indicates that a {@link View} cannot answer now, because it is still being built or its database is failing or
 * overloaded. Try again later. A node's routes and Spring controllers respond with status 503.
 */
public final class ViewUnavailable extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a detail message and, optionally, a cause. */
    public ViewUnavailable(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
