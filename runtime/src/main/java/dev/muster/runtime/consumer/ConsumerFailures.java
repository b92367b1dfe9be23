package dev.muster.runtime.consumer;

import dev.muster.membership.log.ThrowableText;
import dev.muster.membership.risk.Risk;
import dev.muster.membership.wire.Unicode;
import java.util.concurrent.CompletionException;

/** Converts exceptions thrown by a consumer's user code to text that can be logged and sent to another node. */
final class ConsumerFailures {

    static final String NO_ERASURE_HANDLER =
            "the consumer has handled erasures, but has no erasure handler on this node";
    static final Risk MISSED_ERASURES = new Risk(
            "missed-erasures",
            "the consumer has run without an erasure handler or with muster.keep-rollback, so its output may still have"
                    + " the data of erased entities; reset it and rebuild its output");

    private static final String NEWER_VALUE = "a newer release has stored ";

    private static final int MAX_LENGTH = 1000;

    private ConsumerFailures() {}

    static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    static String describe(Throwable failure) {
        return Unicode.abbreviate(ThrowableText.describeUnwrapped(failure), MAX_LENGTH);
    }

    /** Returns whether a node's release has caused a stall. */
    static boolean isCausedByRelease(String reason) {
        return reason.contains(NEWER_VALUE)
                || reason.contains(NO_ERASURE_HANDLER)
                || reason.contains(MISSED_ERASURES.description());
    }
}
