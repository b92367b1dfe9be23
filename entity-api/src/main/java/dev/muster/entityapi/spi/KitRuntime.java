package dev.muster.entityapi.spi;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EventWithContext;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Runs the entity of an {@link dev.muster.sharding.EntityKit}. Not thread safe. */
public interface KitRuntime<E extends Entity<E>> {
    /** Like {@link #ask}, for a request with an idempotency key. */
    List<Object> askOnce(
            String key, Request<E, ?> request, BiConsumer<@Nullable Object, @Nullable EntityException> onComplete);

    /**
     * Delivers a request from the test and returns the events that it wrote.
     *
     * @param onComplete receives the reply or the failure, now or later
     */
    List<Object> ask(Request<E, ?> request, BiConsumer<@Nullable Object, @Nullable EntityException> onComplete);

    /** Processes queued responses and pipe results. */
    void processQueuedInputs();

    /** Returns the messages that the entity has published to a topic. */
    <T> List<T> published(String topic, Class<T> messageType);

    /** Advances virtual time. If a handler fails, the clock stops at that moment. */
    void advance(Duration duration);

    /** Passivates the entity, and restarts its node at another time. */
    void restartAt(Instant now);

    /** Replaces the stored data with events of an earlier release, and recovers the entity from them. */
    void restartFromEvents(List<Object> events);

    /** Replaces the stored data with a state of an earlier release, and recovers the entity from it. */
    void restartFromState(Object state);

    Instant now();

    String persistenceId();

    Object state();

    int erasureCount();

    List<EventWithContext<Object>> events();
}
