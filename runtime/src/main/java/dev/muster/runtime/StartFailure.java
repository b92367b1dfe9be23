package dev.muster.runtime;

import java.io.Serial;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a node cannot start. The message is meant for an operator: it names what failed, the likely cause and the
 * remedy. By the time this exception reaches the caller, everything that the node had opened has been closed.
 */
public final class StartFailure extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1L;

    /** Creates a failure without a cause. */
    public StartFailure(String message) {
        this(message, null);
    }

    /** Creates a failure with the exception that caused it, or with null if there is none. */
    public StartFailure(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
