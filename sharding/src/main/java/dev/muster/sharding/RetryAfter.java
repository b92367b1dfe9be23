package dev.muster.sharding;

import java.time.Duration;
import java.util.Objects;

/**
 * Reports that a service has turned a workflow's {@linkplain Workflow#call call} away without processing it, and has
 * asked for a pause, as with the HTTP status 429 and the header {@code Retry-After}. Throw it from the call, or fail
 * the call's stage with it.
 *
 * <pre>{@code
 * if (response.statusCode() == 429) {
 *     throw new RetryAfter(Duration.ofSeconds(response.headers().firstValueAsLong("Retry-After").orElse(1)));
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

    /** Returns the pause, from zero to one hour. */
    public Duration delay() {
        return delay;
    }
}
