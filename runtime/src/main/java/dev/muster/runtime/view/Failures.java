package dev.muster.runtime.view;

import dev.muster.membership.log.ThrowableText;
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
        return Unicode.abbreviate(ThrowableText.describeUnwrapped(failure), MAX_LENGTH);
    }
}
