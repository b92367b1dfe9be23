package dev.muster.testkit.process;

import java.io.Serializable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A copy of a throwable's type, message, stack trace and causes. Unlike the throwable itself, it is always
 * serializable.
 */
record RemoteThrowable(
        String type,
        String message,
        List<StackTraceElement> stackTrace,
        @Nullable RemoteThrowable cause) implements Serializable {
    private static final int MAX_CAUSES = 8;
    /** A much longer message might not fit into a reply frame, which would leave the caller waiting. */
    private static final int MAX_MESSAGE_LENGTH = 64 * 1024;

    static RemoteThrowable of(Throwable thrown) {
        return of(thrown, MAX_CAUSES);
    }

    private static RemoteThrowable of(Throwable thrown, int causesLeft) {
        Throwable cause = thrown.getCause();
        return new RemoteThrowable(
                thrown.getClass().getName(),
                truncate(String.valueOf(thrown.getMessage())),
                List.of(thrown.getStackTrace()),
                cause == null || causesLeft == 0 ? null : of(cause, causesLeft - 1));
    }

    private static String truncate(String message) {
        return message.length() <= MAX_MESSAGE_LENGTH
                ? message
                : message.substring(0, MAX_MESSAGE_LENGTH) + "... (" + message.length() + " characters)";
    }
}
