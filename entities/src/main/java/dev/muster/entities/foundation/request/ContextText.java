package dev.muster.entities.foundation.request;

import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.RequestContext;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;

/**
 * The form in which a {@link RequestContext} is sent and stored: a line {@code key=value} for each entry. It has fewer
 * than {@link RequestContext#MAX_BYTES} bytes.
 */
public final class ContextText {
    /** The map, its wrappers, and for each entry a node and two strings. */
    private static final int OVERHEAD_BYTES = 128;

    private ContextText() {}

    public static String encode(RequestContext context) {
        StringJoiner lines = new StringJoiner("\n");
        context.asMap().forEach((key, value) -> lines.add(key + "=" + value));
        return lines.toString();
    }

    /** Reverses {@link #encode}, or throws {@link MalformedFrameException}. */
    public static RequestContext decode(String text) {
        if (text.isEmpty()) {
            return RequestContext.empty();
        }
        Map<String, String> entries = new LinkedHashMap<>();
        try {
            for (String line : text.split("\n", -1)) {
                int equals = line.indexOf('=');
                entries.put(line.substring(0, Math.max(0, equals)), line.substring(equals + 1));
            }
            return RequestContext.of(entries);
        } catch (IllegalArgumentException invalid) {
            throw new MalformedFrameException("invalid request context: " + invalid.getMessage());
        }
    }

    public static RequestContext read(FrameReader in) {
        return decode(in.readString(RequestContext.MAX_BYTES));
    }

    /** Returns roughly how much heap a context takes, which is more than its encoded size. */
    public static int estimateBytes(RequestContext context) {
        if (context.isEmpty()) {
            return 0;
        }
        int bytes = OVERHEAD_BYTES;
        for (Map.Entry<String, String> entry : context.asMap().entrySet()) {
            bytes += OVERHEAD_BYTES
                    + entry.getKey().length()
                    + 3 * entry.getValue().length();
        }
        return bytes;
    }
}
