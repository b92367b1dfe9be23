package dev.muster.runtime.join;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.zip.CRC32;

/**
 * Truncates a protocol table so that it fits into one frame. All nodes truncate in the same way, so that two excerpts
 * differ where the tables differ: a truncated line ends in a checksum of the complete line, and lines are dropped only
 * from the end of the sorted table.
 */
public final class ProtocolExcerpt {
    /** The maximum length of a line in UTF-8. */
    static final int MAX_LINE_BYTES = 1_024;
    /** The maximum size of an excerpt, well below the frame limit of 256 KiB. */
    static final int MAX_BYTES = 128 * 1_024;

    static final int MAX_LINES = 10_000;

    private ProtocolExcerpt() {}

    public static Hello.ProtocolSummary of(String hash, List<String> table) {
        List<String> lines = new ArrayList<>();
        int bytes = 0;
        for (String line : new TreeSet<>(table)) {
            String truncated = truncate(line, MAX_LINE_BYTES);
            bytes += utf8Length(truncated) + 2;
            if (bytes > MAX_BYTES || lines.size() == MAX_LINES) {
                return new Hello.ProtocolSummary(hash, lines, false);
            }
            lines.add(truncated);
        }
        return new Hello.ProtocolSummary(hash, lines, true);
    }

    /**
     * Returns the text unchanged if it has at most {@code maxBytes} in UTF-8, and otherwise a prefix followed by a
     * checksum of the complete text.
     */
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
        // Do not split a surrogate pair, because half of one cannot be encoded.
        int safeLength = Character.isHighSurrogate(text.charAt(length - 1)) ? length - 1 : length;
        return text.substring(0, safeLength) + suffix;
    }

    private static int utf8Length(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }
}
