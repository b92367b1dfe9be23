package dev.muster.runtime.api;

import dev.muster.runtime.http.RetryAge;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.bridge.OutsideCalls;
import dev.muster.sharding.foundation.observation.Tracer;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The idempotency headers of a request.
 *
 * @param firstTried the time of the caller's first attempt, or null if the caller has not stated it
 */
record Idempotency(String key, @Nullable Instant firstTried) {
    static final String KEY_HEADER = "Idempotency-Key";
    static final String FIRST_TRIED_HEADER = "Idempotency-First-Tried";
    static final int MAX_KEY_CHARS = 200;

    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

    /** RFC 9562, section 5.7: the first 48 bits are the time in epoch milliseconds. */
    private static final Pattern UUID_V7 =
            Pattern.compile("(\\p{XDigit}{8})-(\\p{XDigit}{4})-7\\p{XDigit}{3}-[89abAB]\\p{XDigit}{3}-\\p{XDigit}{12}");

    /** Returns null if the request has no key. Throws {@link ApiProblem} if a header is invalid. */
    static @Nullable Idempotency parse(Caller caller, Instant now) {
        String rawKey = RequestParser.singleHeader(caller, KEY_HEADER);
        String rawFirstTried = RequestParser.singleHeader(caller, FIRST_TRIED_HEADER);
        if (rawKey == null) {
            if (rawFirstTried != null) {
                throw ApiProblem.invalid(FIRST_TRIED_HEADER + " requires an " + KEY_HEADER);
            }
            return null;
        }
        String key = parseKey(rawKey);
        Instant firstTried = rawFirstTried == null ? timeOfUuid(key) : parseTime(rawFirstTried);
        String age = RequestParser.singleHeader(caller, RetryAge.HEADER);
        if (firstTried == null && age != null) {
            try {
                firstTried = RetryAge.toFirstTried(age, now);
            } catch (IllegalArgumentException malformed) {
                throw ApiProblem.invalid(String.valueOf(malformed.getMessage()));
            }
        }
        if (firstTried != null && firstTried.isAfter(now.plus(MAX_CLOCK_SKEW))) {
            throw ApiProblem.invalid("the time of the first attempt, " + firstTried
                    + ", is more than a minute in the future; check the caller's clock");
        }
        return new Idempotency(key, firstTried);
    }

    /** The IETF draft specifies a quoted string, but most clients send the key without quotes. */
    private static String parseKey(String header) {
        boolean isQuoted = header.length() >= 2 && header.startsWith("\"") && header.endsWith("\"");
        String unquoted =
                isQuoted ? header.substring(1, header.length() - 1).replaceAll("\\\\([\"\\\\])", "$1") : header;
        if (unquoted.chars().anyMatch(next -> next < ' ' || next > '~')) {
            throw ApiProblem.invalid(KEY_HEADER + " must be printable ASCII; percent-encode other characters");
        }
        String key = RequestParser.unescape(unquoted, KEY_HEADER);
        if (key.isEmpty() || key.length() > MAX_KEY_CHARS) {
            throw ApiProblem.invalid(
                    KEY_HEADER + " must have 1 to " + MAX_KEY_CHARS + " characters, had " + key.length());
        }
        return key;
    }

    private static Instant parseTime(String header) {
        try {
            Instant time = OffsetDateTime.parse(header).toInstant();
            return time.isBefore(Instant.EPOCH) ? Instant.EPOCH : time;
        } catch (DateTimeException malformed) {
            throw ApiProblem.invalid(FIRST_TRIED_HEADER + " must be a time such as 2030-01-31T09:30:00Z");
        }
    }

    private static @Nullable Instant timeOfUuid(String key) {
        Matcher uuid = UUID_V7.matcher(key);
        return uuid.matches() ? Instant.ofEpochMilli(Long.parseLong(uuid.group(1) + uuid.group(2), 16)) : null;
    }

    /** Sends a request with this key; a null timeout selects the default. */
    <E extends Entity<E>, R> CompletionStage<R> send(
            EntityRef<E> entity,
            Request<E, R> request,
            OutsideCalls.Sent sent,
            @Nullable Duration timeout,
            Tracer.@Nullable Parent parent) {
        OutsideCalls.Key timedKey = new OutsideCalls.Key(key, firstTried == null ? Instant.now() : firstTried);
        return OutsideCalls.askOnce(entity, request, sent, timedKey, timeout, parent);
    }
}
