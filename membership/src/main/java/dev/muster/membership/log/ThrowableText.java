package dev.muster.membership.log;

import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Reads exceptions that application code has thrown. Their methods are application code too, and may throw. */
public final class ThrowableText {
    private ThrowableText() {}

    /** Returns the exception's {@code toString()}, or its class name if that fails or is empty. */
    public static String describe(Throwable failure) {
        try {
            String text = failure.toString();
            return text.isEmpty() ? failure.getClass().getName() : text;
        } catch (Throwable unprintable) {
            return failure.getClass().getName();
        }
    }

    /** Like {@link #describe}, but describes the cause of a {@link CompletionException}. */
    public static String describeUnwrapped(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? causeOf(failure) : null;
        return describe(cause == null ? failure : cause);
    }

    /** Returns null if the exception has no message or cannot supply it. */
    public static @Nullable String messageOf(Throwable failure) {
        try {
            return failure.getMessage();
        } catch (Throwable unprintable) {
            return null;
        }
    }

    /** Returns null if the exception has no cause or cannot supply it. */
    public static @Nullable Throwable causeOf(Throwable failure) {
        try {
            return failure.getCause();
        } catch (Throwable unprintable) {
            return null;
        }
    }

    static StackTraceElement[] stackTraceOf(Throwable failure) {
        try {
            return failure.getStackTrace().clone();
        } catch (Throwable unprintable) {
            return new StackTraceElement[0];
        }
    }
}
