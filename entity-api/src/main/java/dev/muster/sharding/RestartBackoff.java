package dev.muster.sharding;

import java.time.Duration;

/**
 * The exponential backoff for restarting an entity that fails repeatedly. After its first failure, an entity restarts
 * immediately. After the second consecutive failure, it stays down for {@code least}, and each further failure doubles
 * that time. While the entity is down, asks fail with {@link EntityFailed}.
 *
 * @param least the minimum backoff, from 1 ms to {@code most}; the default is 100 ms
 * @param most the maximum backoff, and also how long a restarted entity must run without a failure for the backoff to
 *     be reset. From {@code least} to 1 hour; the default is 10 s. A longer time puts less load on whatever causes the
 *     failures, and a shorter one recovers sooner
 */
public record RestartBackoff(Duration least, Duration most) {
    /**
     * Validates the range.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public RestartBackoff {
        EntitySettings.requireBetween("restartBackoff.least", least, Duration.ofMillis(1), Duration.ofHours(1));
        EntitySettings.requireBetween("restartBackoff.most", most, least, Duration.ofHours(1));
    }

    /** Returns the default backoff, which grows from 100 ms to 10 s. */
    public static RestartBackoff defaults() {
        return new RestartBackoff(Duration.ofMillis(100), Duration.ofSeconds(10));
    }
}
