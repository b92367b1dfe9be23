package dev.muster.runtime.view;

import dev.muster.membership.wire.Unicode;
import java.util.concurrent.CompletionException;

/** Describes what the application's code or a store has thrown. */
final class Failures {
    private static final int MAX_LENGTH = 500;

    private Failures() {}

    static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    static String describe(Throwable failure) {
        try {
            return Unicode.abbreviate(unwrap(failure).toString(), MAX_LENGTH);
        } catch (Throwable broken) { // The exception's own methods are user code too, and may throw.
            return failure.getClass().getName();
        }
    }
}
