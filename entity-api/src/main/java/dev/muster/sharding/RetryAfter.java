package dev.muster.sharding;

import java.time.Duration;
import java.time.Instant;
import java.time.Year;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoField;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reports that a service has turned a workflow's {@linkplain Workflow#call call} or an entity's
 * {@linkplain Persisted#thenCall stored call} away without processing it, and has
 * asked for a pause, as with the HTTP status 429 and the header {@code Retry-After}. Throw it from the call, or fail
 * the call's stage with it.
 *
 * <pre>{@code
 * if (response.statusCode() == 429) {
 *     throw RetryAfter.ofHeader(response.headers().firstValue("Retry-After").orElse(null));
 * }
 * }</pre>
 *
 * <p>Like {@link CallHadNoEffect}, it counts as a failed attempt that changed nothing. The next attempt waits for at
 * least the delay. If the call has a {@link RateLimit}, all calls under that limit pause for the delay, in the whole
 * cluster.
 */
public final class RetryAfter extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final Duration MAX_DELAY = Duration.ofHours(1);

    private static final Duration DEFAULT_DELAY = Duration.ofSeconds(1);
    private static final Pattern SECONDS = Pattern.compile("\\d+(\\.\\d*)?");

    /** The pause, from zero to one hour. */
    private final Duration delay;

    /**
     * Creates the exception.
     *
     * @param delay comes from the service, so any value is accepted: a negative one counts as zero, and one above an
     *     hour as an hour
     */
    public RetryAfter(Duration delay) {
        super("the service asked for a pause of " + Objects.requireNonNull(delay, "the delay must not be null"));
        this.delay = delay.isNegative() ? Duration.ZERO : delay.compareTo(MAX_DELAY) > 0 ? MAX_DELAY : delay;
    }

    /**
     * Returns the exception for the HTTP header {@code Retry-After}, which holds either a number of seconds or a date.
     *
     * @param value the header's value. If it is null or has neither form, the pause is one second
     */
    public static RetryAfter ofHeader(@Nullable String value) {
        String text = value == null ? "" : value.strip().replaceAll("\\s+", " ");
        if (SECONDS.matcher(text).matches()) {
            return new RetryAfter(Duration.ofMillis((long) Math.ceil(Double.parseDouble(text) * 1000)));
        }
        try {
            Instant end = dateFormat().parse(text.substring(text.indexOf(' ') + 1), Instant::from);
            return new RetryAfter(Duration.between(Instant.now(), end));
        } catch (DateTimeParseException malformed) {
            return new RetryAfter(DEFAULT_DELAY);
        }
    }

    /** Reads the three forms of a date in HTTP, after their weekday. A year of two digits is at most 50 years ahead. */
    private static DateTimeFormatter dateFormat() {
        return new DateTimeFormatterBuilder()
                .appendPattern("[d MMM uuuu HH:mm:ss z][MMM d HH:mm:ss uuuu][d-MMM-")
                .appendValueReduced(
                        ChronoField.YEAR, 2, 2, Year.now(ZoneOffset.UTC).getValue() - 49)
                .appendPattern(" HH:mm:ss z]")
                .toFormatter(Locale.US)
                .withZone(ZoneOffset.UTC);
    }

    /** Returns the pause, from zero to one hour. */
    public Duration delay() {
        return delay;
    }
}
