package dev.muster.entities.foundation.observation;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the trace context of a message as a single string: the W3C Trace Context header {@code traceparent}, followed
 * by a space and {@code tracestate} if there is one. Baggage is not propagated, because it would be stored with outbox
 * messages and reminders.
 */
public final class TraceContext {
    /** The context of a message that is not part of a trace. */
    public static final String NONE = "";

    /** Leaves room for the 512 characters of {@code tracestate} that the standard asks implementations to propagate. */
    public static final int MAX_LENGTH = 600;

    /** W3C Trace Context, section 3.2: version, trace id, parent id, flags, and the fields of later versions. */
    private static final Pattern TRACEPARENT =
            Pattern.compile("(?!ff)([0-9a-f]{2})(-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-)([0-9a-f]{2})(-.*)?");

    private TraceContext() {}

    /**
     * Like {@link #fromHeaders}, for headers from outside the cluster. Returns {@link #NONE} if {@code traceparent} is
     * malformed or its trace is not sampled.
     */
    static String fromCallerHeaders(@Nullable String parent, @Nullable String state) {
        Matcher fields = parent == null ? null : TRACEPARENT.matcher(parent);
        if (fields == null || !fields.matches() || (fields.group(1).equals("00") && fields.group(4) != null)) {
            return NONE;
        }
        boolean isSampled = (Integer.parseInt(fields.group(3), 16) & 1) == 1;
        return isSampled ? fromHeaders("00" + fields.group(2) + "01", state) : NONE;
    }

    /**
     * Combines the two headers. A {@code tracestate} that is too long or not printable ASCII is omitted, and such a
     * {@code traceparent} yields {@link #NONE}.
     */
    public static String fromHeaders(@Nullable String parent, @Nullable String state) {
        if (parent == null || !isShortPrintableAscii(parent) || parent.contains(" ")) {
            return NONE;
        }
        String combined = state == null || state.isEmpty() ? parent : parent + " " + state;
        return isShortPrintableAscii(combined) ? combined : parent;
    }

    /** Extracts the {@code traceparent} header. */
    public static String traceparentOf(String context) {
        int spaceIndex = context.indexOf(' ');
        return spaceIndex < 0 ? context : context.substring(0, spaceIndex);
    }

    /** Extracts the {@code tracestate} header, or returns null if there is none. */
    public static @Nullable String tracestateOf(String context) {
        int spaceIndex = context.indexOf(' ');
        return spaceIndex < 0 ? null : context.substring(spaceIndex + 1);
    }

    private static boolean isShortPrintableAscii(String text) {
        return text.length() <= MAX_LENGTH && text.chars().allMatch(character -> character >= ' ' && character <= '~');
    }
}
