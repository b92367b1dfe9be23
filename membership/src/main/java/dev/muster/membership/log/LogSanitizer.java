package dev.muster.membership.log;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Escapes untrusted text for logging, so that it cannot start a new line, inject terminal colors or reverse the text
 * direction. Control characters are written as Java escapes, for example a line feed as {@code \n}.
 */
public final class LogSanitizer {
    private static final String BIDI_CONTROLS = "\u200e\u200f\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069";

    private LogSanitizer() {}

    /** Returns {@code text} with unsafe characters escaped, or the same instance if it contains none. */
    public static String sanitize(String text) {
        for (int index = 0; index < text.length(); index++) {
            if (needsEscaping(text.charAt(index))) {
                return escape(text);
            }
        }
        return text;
    }

    /**
     * Returns {@code failure} itself if it is safe to log. If its message, or that of a cause or suppressed exception,
     * needs escaping, returns a substitute with escaped messages and the same stack traces. If its methods throw, the
     * substitute has only its class name and stack trace.
     */
    public static @Nullable Throwable sanitize(@Nullable Throwable failure) {
        if (failure == null) {
            return null;
        }
        try {
            return needsEscaping(failure, newIdentitySet())
                    ? new SanitizedException(failure, newIdentitySet())
                    : failure;
        } catch (Throwable unprintable) { // An exception's methods may be application code.
            return new SanitizedException(failure);
        }
    }

    private static String escape(String text) {
        StringBuilder line = new StringBuilder(text.length() + 8);
        for (int index = 0; index < text.length(); index++) {
            char character = text.charAt(index);
            if (!needsEscaping(character)) {
                line.append(character);
            } else if (character == '\n') {
                line.append("\\n");
            } else if (character == '\r') {
                line.append("\\r");
            } else {
                line.append(String.format("\\u%04x", (int) character));
            }
        }
        return line.toString();
    }

    private static boolean needsEscaping(char character) {
        if (character == '\t') {
            return false;
        }
        return Character.isISOControl(character)
                || character == '\u2028'
                || character == '\u2029'
                || BIDI_CONTROLS.indexOf(character) >= 0;
    }

    private static Set<Throwable> newIdentitySet() {
        return Collections.newSetFromMap(new IdentityHashMap<>());
    }

    @SuppressWarnings("ReferenceEquality") // sanitize returns the same instance for safe text
    private static boolean needsEscaping(Throwable failure, Set<Throwable> seen) {
        if (!seen.add(failure)) {
            return false;
        }
        // The logging backend calls these methods too, where a failure would reach the code that logs.
        Object[] unused = {failure.getMessage(), failure.getStackTrace().length};
        String text = failure.toString();
        if (text != null && sanitize(text) != text) {
            return true;
        }
        Throwable cause = failure.getCause();
        if (cause != null && needsEscaping(cause, seen)) {
            return true;
        }
        for (Throwable suppressed : failure.getSuppressed()) {
            if (needsEscaping(suppressed, seen)) {
                return true;
            }
        }
        return false;
    }

    /** A copy of an exception for logging, with an escaped message and the original stack trace. */
    private static final class SanitizedException extends Exception {
        private static final long serialVersionUID = 1L;

        SanitizedException(Throwable unprintable) {
            super(unprintable.getClass().getName() + ", which cannot be printed");
            setStackTrace(ThrowableText.stackTraceOf(unprintable));
        }

        SanitizedException(Throwable failure, Set<Throwable> seen) {
            super(sanitize(String.valueOf(failure)));
            seen.add(failure);
            setStackTrace(failure.getStackTrace());
            Throwable cause = failure.getCause();
            if (cause != null && !seen.contains(cause)) {
                initCause(new SanitizedException(cause, seen));
            }
            for (Throwable suppressed : failure.getSuppressed()) {
                if (!seen.contains(suppressed)) {
                    addSuppressed(new SanitizedException(suppressed, seen));
                }
            }
        }

        @Override
        @SuppressWarnings("OverrideThrowableToString") // the message already starts with the original class name
        public String toString() {
            return String.valueOf(getMessage());
        }
    }
}
