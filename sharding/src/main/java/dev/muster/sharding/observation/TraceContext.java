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
    public static final int LONGEST = 600;

    private TraceContext() {}

    /** The text for the two headers. What is too long or not ASCII is left out. */
    public static String of(@Nullable String parent, @Nullable String state) {
        if (parent == null || !fits(parent) || parent.contains(" ")) {
            return NONE;
        }
        String both = state == null || state.isEmpty() ? parent : parent + " " + state;
        return fits(both) ? both : parent;
    }

    /** The header {@code traceparent}. */
    public static String parent(String context) {
        int blank = context.indexOf(' ');
        return blank < 0 ? context : context.substring(0, blank);
    }

    /** The header {@code tracestate}, if there is one. */
    public static @Nullable String state(String context) {
        int blank = context.indexOf(' ');
        return blank < 0 ? null : context.substring(blank + 1);
    }

    private static boolean fits(String text) {
        return text.length() <= LONGEST && text.chars().allMatch(character -> character >= ' ' && character <= '~');
    }
}
