package dev.muster.runtime.consumer;

import dev.muster.membership.wire.Unicode;
import java.util.concurrent.CompletionException;

/** Converts exceptions thrown by a consumer's user code to text that can be logged and sent to another node. */
final class ConsumerFailures {
    private static final int MAX_LENGTH = 1000;

    private ConsumerFailures() {}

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
