package dev.muster.sharding.observation;

import org.jspecify.annotations.Nullable;

/**
 * The place of a message in a trace, as one text: the header {@code traceparent} of W3C Trace Context, then a blank and {@code tracestate} if there is
 * one. Baggage does not travel, as it would be stored with messages and reminders.
 */
public final class TraceContext {
    /** That of a message in no trace. */
    public static final String NONE = "";

    /** The standard asks to pass on 512 characters of state. */
    public static final int MAX_LENGTH = 600;

    private TraceContext() {}

    /** The text for the two headers. What is too long or not ASCII is left out. */
    public static String fromHeaders(@Nullable String parent, @Nullable String state) {
        if (parent == null || !isShortPrintableAscii(parent) || parent.contains(" ")) {
            return NONE;
        }
        String combined = state == null || state.isEmpty() ? parent : parent + " " + state;
        return isShortPrintableAscii(combined) ? combined : parent;
    }

    /** The header {@code traceparent}. */
    public static String traceparentOf(String context) {
        int spaceIndex = context.indexOf(' ');
        return spaceIndex < 0 ? context : context.substring(0, spaceIndex);
    }

    /** The header {@code tracestate}, if there is one. */
    public static @Nullable String tracestateOf(String context) {
        int spaceIndex = context.indexOf(' ');
        return spaceIndex < 0 ? null : context.substring(spaceIndex + 1);
    }

    private static boolean isShortPrintableAscii(String text) {
        return text.length() <= MAX_LENGTH && text.chars().allMatch(character -> character >= ' ' && character <= '~');
    }
}
