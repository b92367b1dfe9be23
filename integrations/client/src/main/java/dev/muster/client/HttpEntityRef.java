package dev.muster.client;

import dev.muster.membership.threads.ContextualFuture;
import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A reference that reaches its entity through the HTTP API. */
final class HttpEntityRef<E extends Entity<E>> implements EntityRef<E> {
    private static final int MAX_KEY_CHARS = 200;

    private final Transport transport;
    private final Operations operations;
    private final Class<E> type;
    private final String id;

    HttpEntityRef(Transport transport, Operations operations, Class<E> type, String id) {
        if (id == null || id.isEmpty()) {
            throw new IllegalArgumentException("an entity id must have at least one character");
        }
        this.transport = transport;
        this.operations = operations;
        this.type = type;
        this.id = Unicode.requireWellFormed("an entity id", id);
    }

    @Override
    public String id() {
        return id;
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request) {
        return ask(request, transport.settings().askTimeout());
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
        return send(request, null, timeout);
    }

    @Override
    public <R> R await(Request<E, R> request) {
        return joinAndUnwrap(ask(request));
    }

    @Override
    public void tell(Request<E, ?> request) {
        transport.trackTell(startCall(request, null, transport.settings().askTimeout()));
    }

    @Override
    public OnceRef<E> once(String key, Instant firstTried) {
        if (key.isEmpty() || key.length() > MAX_KEY_CHARS) {
            throw new IllegalArgumentException(
                    "an idempotency key must have 1 to " + MAX_KEY_CHARS + " characters, had " + key.length());
        } else if (!EventSourcedEntity.class.isAssignableFrom(type)
                && !DurableEntity.class.isAssignableFrom(type)
                && !Workflow.class.isAssignableFrom(type)) {
            throw new IllegalStateException(type.getSimpleName() + " stores nothing, so it cannot honor once(...)");
        }
        Call.Key idempotencyKey = new Call.Key(
                Unicode.requireWellFormed("an idempotency key", key), Objects.requireNonNull(firstTried, "firstTried"));
        return new OnceRef<>() {
            @Override
            public <R> CompletionStage<R> ask(Request<E, R> request) {
                return ask(request, transport.settings().onceTimeout());
            }

            @Override
            public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
                return send(request, idempotencyKey, timeout);
            }

            @Override
            public <R> R await(Request<E, R> request) {
                return joinAndUnwrap(ask(request));
            }
        };
    }

    @Override
    public <R> LivePublisher<R> watch(Request<E, R> query) {
        Target target = targetOf(query);
        String json = new String(target.json().writeRequest(query), StandardCharsets.UTF_8);
        return subscriber ->
                new Watch<R>(transport, target, json, Objects.requireNonNull(subscriber, "subscriber")).start();
    }

    private <R> CompletionStage<R> send(Request<E, R> request, Call.@Nullable Key key, Duration timeout) {
        ClientSettings.requireTimeout(timeout);
        try {
            return startCall(request, key, timeout);
        } catch (EntityException | CallRefused unsent) {
            return ContextualFuture.failed(unsent);
        }
    }

    private <R> CompletableFuture<R> startCall(Request<E, R> request, Call.@Nullable Key key, Duration timeout) {
        Target target = targetOf(request);
        return new Call<R>(transport, target, target.json().writeRequest(request), key, timeout).start();
    }

    private Target targetOf(Request<E, ?> request) {
        return new Target(
                operations.describe(
                        type, Objects.requireNonNull(request, "request").getClass()),
                id);
    }

    private static <R> R joinAndUnwrap(CompletionStage<R> reply) {
        try {
            return reply.toCompletableFuture().join();
        } catch (CompletionException failure) {
            if (failure.getCause() instanceof RuntimeException cause) {
                cause.addSuppressed(failure);
                throw cause;
            }
            throw failure;
        }
    }

    @Override
    public String toString() {
        return type.getSimpleName() + " [" + id + "]";
    }
}
