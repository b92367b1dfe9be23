package dev.muster.entityapi.codec;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;

/**
 * A faster equivalent of {@link Instant#parse}, which takes longer than decoding all the rest of a small record. It
 * parses the usual output of {@link Instant#toString} by itself, and leaves every other text to the JDK.
 */
final class InstantParser {
    /** Each zero stands for a digit. The fraction may be shorter or missing, and a Z follows. */
    private static final String LAYOUT = "0000-00-00T00:00:00.000000000";

    private static final int END_OF_SECONDS = LAYOUT.indexOf('.');

    private InstantParser() {}

    static Instant parse(String text) {
        if (!hasUsualLayout(text)) {
            return Instant.parse(text);
        }
        try {
            return LocalDateTime.of(
                            readNumber(text, 0, 4),
                            readNumber(text, 5, 7),
                            readNumber(text, 8, 10),
                            readNumber(text, 11, 13),
                            readNumber(text, 14, 16),
                            readNumber(text, 17, 19),
                            readNumber(text, 20, 29))
                    .toInstant(ZoneOffset.UTC);
        } catch (DateTimeException outOfRange) {
            return Instant.parse(text); // It accepts 24:00 and leap seconds.
        }
    }

    private static boolean hasUsualLayout(String text) {
        int end = text.length() - 1;
        if (end < END_OF_SECONDS || end == END_OF_SECONDS + 1 || end > LAYOUT.length() || text.charAt(end) != 'Z') {
            return false;
        }
        for (int i = 0; i < end; i++) {
            char found = text.charAt(i);
            if (LAYOUT.charAt(i) == '0' ? found < '0' || found > '9' : found != LAYOUT.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    /** The digits that a short fraction lacks count as zeros. */
    private static int readNumber(String text, int from, int to) {
        int number = 0;
        for (int i = from; i < to; i++) {
            number = 10 * number + (i < text.length() - 1 ? text.charAt(i) - '0' : 0);
        }
        return number;
    }
}
