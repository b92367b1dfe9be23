package dev.muster.sharding;

import java.time.Duration;

/**
 * The in-memory timers of one entity, obtained from {@link Entity#timers}. A timer sends the entity a request once or
 * repeatedly. Each timer has a key, and starting a timer replaces any other with the same key.
 *
 * <pre>{@code
 * timers().after("expiry", Duration.ofMinutes(10), new Expire());
 * }</pre>
 *
 * <p>Timers are not stored. They are lost when the entity moves or restarts after a failure. Restart them in
 * {@link Entity#onActivate}, or use a {@linkplain Persisted#remind reminder}. If a persistent entity is evicted, they go
 * on and activate it again. An entity with a running timer is never idle, so cancel a repeating
 * timer when you no longer need it.
 *
 * <p>Call these methods only from the entity's own handlers and {@code onActivate}. If the handler throws, its calls
 * have no effect. However long the entity is busy, for example with a write, at most one request from each timer is
 * queued.
 *
 * @param <E> the entity class
 */
public interface Timers<E extends Entity<E>> {
    /**
     * Starts a timer that sends {@code request} to this entity once. The reply is discarded.
     *
     * @param key identifies the timer, and replaces any other timer with the same key
     * @param delay at most 100 days. Zero or less fires immediately, so it is safe to pass the time remaining until a
     *     stored deadline
     * @throws IllegalArgumentException if the delay is longer than 100 days
     */
    void after(String key, Duration delay, Request<E, ?> request);

    /**
     * Starts a timer that sends {@code request} to this entity repeatedly, with a fixed delay after the previous
     * request was handled. The replies are discarded.
     *
     * @param key identifies the timer, and replaces any other timer with the same key
     * @param period the delay before each request; positive and at most 100 days
     * @throws IllegalArgumentException if the period is out of range
     */
    void every(String key, Duration period, Request<E, ?> request);

    /** Cancels the timer with the given key. Does nothing if there is no such timer. */
    void cancel(String key);
}
