package dev.muster.runtime.consumer;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.EntityEvent;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * A {@link Sender} that collects the messages that a function sends for one event or record. Thread safe, because the
 * function may send from other threads and wait for them.
 */
public final class CollectingSender<M> implements Sender {
    /** Validates a message and converts it to the form in which it is collected. */
    public interface Converter<M> {
        <E extends Entity<E>> M convert(Class<E> type, String id, Request<E, ?> message, RequestContext context);
    }

    private final Converter<M> converter;
    private final RequestContext eventContext;
    private final List<M> messages = new ArrayList<>();

    @GuardedBy("this")
    private boolean isClosed;

    private CollectingSender(Converter<M> converter, RequestContext eventContext) {
        this.eventContext = eventContext;
        this.converter = converter;
    }

    /** Runs a consumer's function for one event and returns the messages that it sent. */
    static <V, M> List<M> collectMessages(
            BiConsumer<? super EntityEvent<V>, ? super Sender> function, EntityEvent<V> event, Converter<M> converter) {
        return collectMessages(to -> function.accept(event, to), RequestContext.of(event.context()), converter);
    }

    /** Runs a function and returns the messages that it sent, which by default have the given context. */
    public static <M> List<M> collectMessages(
            Consumer<Sender> function, RequestContext context, Converter<M> converter) {
        CollectingSender<M> sender = new CollectingSender<>(converter, context);
        try {
            function.accept(sender);
        } finally {
            sender.close();
        }
        return sender.messages;
    }

    @Override
    public <E extends Entity<E>> void send(Class<E> type, String id, Request<E, ?> message) {
        collect(type, id, message, eventContext);
    }

    @Override
    public Sender withContext(RequestContext context) {
        Objects.requireNonNull(context, "the context must not be null");
        return new Sender() {
            @Override
            public <E extends Entity<E>> void send(Class<E> type, String id, Request<E, ?> message) {
                collect(type, id, message, context);
            }

            @Override
            public Sender withContext(RequestContext other) {
                return CollectingSender.this.withContext(other);
            }
        };
    }

    private synchronized <E extends Entity<E>> void collect(
            Class<E> type, String id, Request<E, ?> message, RequestContext context) {
        if (isClosed) {
            throw new IllegalStateException(
                    "a consumer or a source must send its messages before its function returns");
        }
        messages.add(
                converter.convert(type, id, Objects.requireNonNull(message, "the message must not be null"), context));
    }

    private synchronized void close() {
        isClosed = true;
    }
}
