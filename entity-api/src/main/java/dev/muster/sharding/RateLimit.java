package dev.muster.sharding;

import java.time.Duration;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The highest rate at which the whole cluster may call an external service. All workflow steps and
 * {@linkplain Entity#onCall(Class, RateLimit, java.util.function.BiFunction) stored calls} that use the same name share the
 * limit.
 *
 * <pre>{@code
 * static final RateLimit PROVIDER = RateLimit.perSecond("provider", 5);
 *
 * step("charge", plan -> call(key -> provider.charge(key, plan.cents())))
 *         .limit(PROVIDER)
 *         .undo(plan -> call(key -> provider.refund(key, plan.cents())))
 *         .limitUndo(PROVIDER);
 * }</pre>
 *
 * <p>At most {@code calls} attempts start in any stretch of time as long as {@code period}, also across failovers and
 * restarts. They are spread evenly over the period, and time in which the limit was not used is not saved up.
 *
 * <p>A node refuses to start if its types give one name different rates. While two releases do so, both rates
 * apply. An {@link EntityKit} does not enforce limits; an {@code ApplicationKit} does, in virtual time.
 *
 * @param name identifies the limit in the cluster, in statuses and in metrics: 1 to 100 ASCII letters, digits, dots,
 *     hyphens or underscores
 * @param calls from 1 to 100,000
 * @param period from one second to one day, in whole milliseconds
 */
public record RateLimit(String name, int calls, Duration period) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,100}");
    private static final int MAX_CALLS = 100_000;

    /**
     * Creates a limit with any period.
     *
     * @throws IllegalArgumentException if an argument is out of range
     */
    public RateLimit {
        Objects.requireNonNull(name, "the name of a rate limit must not be null");
        Objects.requireNonNull(period, "the period of a rate limit must not be null");
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "the name of a rate limit must have 1 to 100 ASCII letters, digits, dots, hyphens or underscores, was ["
                            + name + "]");
        }
        if (calls < 1 || calls > MAX_CALLS) {
            throw new IllegalArgumentException("the rate limit [" + name + "] must allow 1 to " + MAX_CALLS
                    + " calls in its period, was " + calls);
        }
        if (period.compareTo(Duration.ofSeconds(1)) < 0
                || period.compareTo(Duration.ofDays(1)) > 0
                || period.toNanosPart() % 1_000_000 != 0) {
            throw new IllegalArgumentException("the period of the rate limit [" + name
                    + "] must be from one second to one day, in whole milliseconds, was " + period);
        }
    }

    /**
     * Returns a limit of this many calls in any second.
     *
     * @throws IllegalArgumentException if the name or the number is not valid
     */
    public static RateLimit perSecond(String name, int calls) {
        return new RateLimit(name, calls, Duration.ofSeconds(1));
    }

    /**
     * Returns a limit of this many calls in any minute.
     *
     * @throws IllegalArgumentException if the name or the number is not valid
     */
    public static RateLimit perMinute(String name, int calls) {
        return new RateLimit(name, calls, Duration.ofMinutes(1));
    }

    /**
     * Returns a limit of this many calls in any hour.
     *
     * @throws IllegalArgumentException if the name or the number is not valid
     */
    public static RateLimit perHour(String name, int calls) {
        return new RateLimit(name, calls, Duration.ofHours(1));
    }
}
