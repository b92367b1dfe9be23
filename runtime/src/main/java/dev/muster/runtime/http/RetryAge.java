package dev.muster.runtime.http;

import java.time.Instant;
import java.util.regex.Pattern;

/** The header with which a page dates its first attempt. It is a duration, because a browser's clock is often wrong. */
public final class RetryAge {
    public static final String HEADER = "Idempotency-Age-Ms";

    private static final Pattern MILLIS = Pattern.compile("[0-9]{1,12}");

    private RetryAge() {}

    /** Returns the time of the first attempt, or throws {@link IllegalArgumentException} if the header is malformed. */
    public static Instant toFirstTried(String header, Instant receivedAt) {
        if (!MILLIS.matcher(header).matches()) {
            throw new IllegalArgumentException(HEADER + " must be a number of milliseconds");
        }
        return receivedAt.minusMillis(Long.parseLong(header));
    }
}
