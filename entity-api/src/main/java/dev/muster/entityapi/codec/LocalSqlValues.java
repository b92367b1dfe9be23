package dev.muster.entityapi.codec;

import java.sql.Time;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Calendar;
import java.util.Date;
import java.util.GregorianCalendar;
import java.util.TimeZone;

/**
 * Keeps the day of a {@link java.sql.Date} and the time of a {@link Time} when the JVM's time zone changes. Both hold an
 * instant, but mean its local value.
 *
 * <p>They are written with the writer's offset, as in {@code 2026-03-01T00:00:00+01:00}. That is still the text of an
 * {@link Instant}, so schemas and readers that declare another class are not affected. A text that ends in {@code Z} has no
 * local value and keeps its instant. Earlier releases have stored such texts, and callers can send them.
 */
@SuppressWarnings("JavaUtilDate") // Existing classes use it.
final class LocalSqlValues {
    private static final int[] LOCAL_FIELDS = {
        Calendar.ERA,
        Calendar.YEAR,
        Calendar.MONTH,
        Calendar.DAY_OF_MONTH,
        Calendar.HOUR_OF_DAY,
        Calendar.MINUTE,
        Calendar.SECOND,
        Calendar.MILLISECOND
    };

    private LocalSqlValues() {}

    /** Returns whether a converter is Muster's own for one of the two classes. */
    static boolean isUsedBy(Converter converter) {
        return converter instanceof DateConverter date
                && (date.type() == java.sql.Date.class || date.type() == Time.class);
    }

    static String format(Date value) {
        int offsetSeconds = TimeZone.getDefault().getOffset(value.getTime()) / 1000;
        String local =
                InstantFormatter.format(Instant.ofEpochMilli(value.getTime()).plusSeconds(offsetSeconds));
        return local.substring(0, local.length() - 1)
                + (offsetSeconds == 0
                        ? "+00:00"
                        : ZoneOffset.ofTotalSeconds(offsetSeconds).getId());
    }

    /** Changes a value that has been decoded as the instant of a text, so that it has the local value of that text. */
    static void moveToOwnZone(Date decoded, String text) {
        if (!Character.isDigit(text.charAt(text.length() - 1))) {
            return;
        }
        int offsetStart = Math.max(text.lastIndexOf('+'), text.lastIndexOf('-'));
        int offsetMillis = ZoneOffset.of(text.substring(offsetStart)).getTotalSeconds() * 1000;
        if (offsetMillis == TimeZone.getDefault().getOffset(decoded.getTime())) {
            return;
        }
        // The two classes use this calendar, which differs from java.time before 1900.
        Calendar written = new GregorianCalendar(TimeZone.getTimeZone(ZoneOffset.UTC));
        written.setTimeInMillis(decoded.getTime() + offsetMillis);
        Calendar own = new GregorianCalendar();
        own.clear();
        for (int field : LOCAL_FIELDS) {
            own.set(field, written.get(field));
        }
        decoded.setTime(own.getTimeInMillis());
    }
}
