package dev.muster.runtime.join;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.zip.CRC32;

/**
 * Cuts a protocol table to what fits into one frame. All nodes cut alike, so that two excerpts differ where the tables do:
 * a line that is cut ends in a checksum of the whole line, and lines are left out at the end of the sorted table only.
 */
public final class ProtocolExcerpt {
    /** No line of an excerpt is longer in UTF-8. */
    static final int MAX_LINE_BYTES = 1_024;
    /** No excerpt is longer; far below the 256 KiB of a frame. */
    static final int MAX_BYTES = 128 * 1_024;

    static final int MAX_LINES = 10_000;

    private ProtocolExcerpt() {}

    /** The excerpt of the table with this hash and these lines. */
    public static Hello.ProtocolSummary of(String hash, List<String> table) {
        List<String> lines = new ArrayList<>();
        int bytes = 0;
        for (String line : new TreeSet<>(table)) {
            String truncated = truncate(line, MAX_LINE_BYTES);
            bytes += utf8Length(truncated) + 2;
            if (bytes > MAX_BYTES || lines.size() == MAX_LINES) {
                return new Hello.ProtocolSummary(hash, lines, false, true);
            }
            lines.add(truncated);
        }
        return new Hello.ProtocolSummary(hash, lines, true, true);
    }

    /** The text if it has at most {@code maxBytes} bytes in UTF-8; else its beginning and a checksum of all of it. */
    static String truncate(String text, int maxBytes) {
        if (utf8Length(text) <= maxBytes) {
            return text;
        }
        CRC32 checksum = new CRC32();
        checksum.update(text.getBytes(StandardCharsets.UTF_8));
        String suffix = "... #%08x".formatted(checksum.getValue());
        int length = Math.min(text.length(), maxBytes);
        while (utf8Length(text.substring(0, length)) + suffix.length() > maxBytes) {
            length--;
        }
        // Half a surrogate pair cannot be encoded.
        int safeLength = Character.isHighSurrogate(text.charAt(length - 1)) ? length - 1 : length;
        return text.substring(0, safeLength) + suffix;
    }

    private static int utf8Length(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }
}
