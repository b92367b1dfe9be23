package dev.muster.entityapi.codec;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;

/** An equivalent of {@link Instant#toString} that allocates a fifth as much for the years 1970 to 9999. */
final class InstantFormatter {
    private static final long END_OF_YEAR_9999 = 253_402_300_800L;
    private static final int SECONDS_PER_DAY = 86_400;
    private static final byte[] LAYOUT = "0000-00-00T00:00:00.000000000Z".getBytes(StandardCharsets.US_ASCII);

    private InstantFormatter() {}

    static String format(Instant instant) {
        long seconds = instant.getEpochSecond();
        if (seconds < 0 || seconds >= END_OF_YEAR_9999) {
            return instant.toString();
        }
        LocalDate date = LocalDate.ofEpochDay(seconds / SECONDS_PER_DAY);
        int secondOfDay = (int) (seconds % SECONDS_PER_DAY);
        int nanos = instant.getNano();
        byte[] text = LAYOUT.clone();
        writeNumber(text, 4, date.getYear());
        writeNumber(text, 7, date.getMonthValue());
        writeNumber(text, 10, date.getDayOfMonth());
        writeNumber(text, 13, secondOfDay / 3600);
        writeNumber(text, 16, secondOfDay / 60 % 60);
        writeNumber(text, 19, secondOfDay % 60);
        writeNumber(text, 29, nanos);
        // The fraction has 0, 3, 6 or 9 digits.
        int end = nanos == 0 ? 19 : nanos % 1_000_000 == 0 ? 23 : nanos % 1000 == 0 ? 26 : 29;
        text[end] = 'Z';
        return new String(text, 0, end + 1, StandardCharsets.ISO_8859_1);
    }

    private static void writeNumber(byte[] text, int end, int number) {
        int index = end;
        for (int rest = number; rest > 0; rest /= 10) {
            text[--index] = (byte) ('0' + rest % 10);
        }
    }
}
