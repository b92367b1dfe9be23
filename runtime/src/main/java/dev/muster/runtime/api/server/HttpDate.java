package dev.muster.runtime.api.server;

import io.netty.util.AsciiString;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** The value of the {@code Date} header, which is formatted once per second. Thread safe. */
record HttpDate(long epochSecond, AsciiString text) {
    private static final DateTimeFormatter FORMAT = DateTimeFormatter.ofPattern(
                    "EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.US)
            .withZone(ZoneOffset.UTC);

    private static volatile HttpDate latest = of(0);

    static AsciiString now() {
        long second = System.currentTimeMillis() / 1000;
        HttpDate date = latest;
        if (date.epochSecond != second) {
            date = of(second);
            latest = date;
        }
        return date.text;
    }

    private static HttpDate of(long second) {
        return new HttpDate(second, AsciiString.of(FORMAT.format(Instant.ofEpochSecond(second))));
    }
}
