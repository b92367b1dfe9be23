package dev.muster.runtime.http;

import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.sharding.bridge.OutsideCalls;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the idempotency key of a request and the time of its first attempt, for the HTTP API, routes and Spring.
 *
 * <p>The time is that of a {@linkplain IdempotencyKey#isTimed timed key}, or else the one that a header states, or else
 * the request's arrival. A UUIDv7 does not count, because it may be a business id that is older than its first attempt.
 */
public final class IdempotencyHeaders {
    public static final String KEY = "Idempotency-Key";
    public static final String FIRST_TRIED = "Idempotency-First-Tried";

    /** Dates the first attempt with a duration, for a caller whose clock may be wrong. */
    public static final String AGE = "Idempotency-Age-Ms";

    /** The response header with the node's clock, in epoch milliseconds, by which a page dates its timed keys. */
    public static final String NODE_TIME = "Muster-Time-Ms";

    /** The response header which shows that the handler has passed the key to an entity, so that a page may retry. */
    public static final String KEY_USED = "Muster-Key-Used";

    /** The response header which shows that a retry could take effect twice. */
    public static final String KEY_IGNORED = "Muster-Key-Ignored";

    /** The response header which shows that no handler has run, so that a page may retry. */
    public static final String NOT_RUN = "Muster-Not-Run";

    public static final String MISSING_KEY = "this request requires an " + KEY + " header";
    public static final int MAX_KEY_CHARS = IdempotencyKey.MAX_LENGTH;

    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);
    private static final Pattern MILLIS = Pattern.compile("[0-9]{1,12}");

    private IdempotencyHeaders() {}

    /**
     * Returns the key, or null if the request has none.
     *
     * @param headers returns the value of a header, or null
     * @param receivedAt the arrival of the request, which may since have waited for a thread or in its handler
     * @throws IllegalArgumentException if a header is invalid; its message is meant for the caller
     */
    public static OutsideCalls.@Nullable Key read(Function<String, @Nullable String> headers, Instant receivedAt) {
        String rawKey = headers.apply(KEY);
        String rawFirstTried = headers.apply(FIRST_TRIED);
        if (rawKey == null) {
            if (rawFirstTried != null) {
                throw new IllegalArgumentException(FIRST_TRIED + " requires an " + KEY);
            }
            return null;
        }
        String text = parseKey(rawKey.strip());
        String age = headers.apply(AGE);
        Instant stated = rawFirstTried != null
                ? parseTime(rawFirstTried.strip())
                : age != null ? receivedAt.minusMillis(parseAge(age.strip())) : Instant.now();
        if (stated.isAfter(Instant.now().plus(MAX_CLOCK_SKEW))) {
            throw new IllegalArgumentException("the time of the first attempt, " + stated
                    + ", is more than a minute in the future; check the caller's clock");
        }
        // The time in a timed key takes precedence over the headers.
        long firstTriedMillis = new IdempotencyKey(text, stated.toEpochMilli()).effectiveFirstTriedMillis();
        return new OutsideCalls.Key(text, Instant.ofEpochMilli(firstTriedMillis));
    }

    /**
     * Returns the value of {@link #NODE_TIME}. It is the time of the request's arrival, because a page takes it for the
     * moment of sending. A later time would date its keys ahead, and a busy entity would then refuse those of others.
     */
    public static String nodeTime(Instant receivedAt) {
        return Long.toString(receivedAt.toEpochMilli());
    }

    /** The IETF draft specifies a quoted string, but most clients send the key without quotes. */
    private static String parseKey(String header) {
        boolean isQuoted = header.length() >= 2 && header.startsWith("\"") && header.endsWith("\"");
        String unquoted =
                isQuoted ? header.substring(1, header.length() - 1).replaceAll("\\\\([\"\\\\])", "$1") : header;
        if (unquoted.chars().anyMatch(next -> next < ' ' || next > '~')) {
            throw new IllegalArgumentException(KEY + " must be printable ASCII; percent-encode other characters");
        }
        String key = Utf8.unescape(unquoted, KEY);
        if (key.isEmpty() || key.length() > MAX_KEY_CHARS) {
            throw new IllegalArgumentException(
                    KEY + " must have 1 to " + MAX_KEY_CHARS + " characters, had " + key.length());
        }
        return key;
    }

    private static Instant parseTime(String header) {
        try {
            Instant time = OffsetDateTime.parse(header).toInstant();
            return time.isBefore(Instant.EPOCH) ? Instant.EPOCH : time;
        } catch (DateTimeException malformed) {
            throw new IllegalArgumentException(FIRST_TRIED + " must be a time such as 2030-01-31T09:30:00Z", malformed);
        }
    }

    private static long parseAge(String header) {
        if (!MILLIS.matcher(header).matches()) {
            throw new IllegalArgumentException(AGE + " must be a number of milliseconds");
        }
        return Long.parseLong(header);
    }
}
