package dev.muster.runtime.consumer;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.membership.retry.Backoff;
import dev.muster.persistence.EntityEvent;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.bridge.ForwardedMessage;
import dev.muster.sharding.bridge.Forwarder;
import dev.muster.sharding.bridge.Forwarder.Forward;
import dev.muster.sharding.bridge.Forwarder.Position;
import dev.muster.sharding.bridge.Forwarder.Reached;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Turns a consumer's events into messages to other entities. There is one {@link Forwarder} per source entity. It
 * stores the messages together with the event's sequence number, so each event takes effect once, even if the event log
 * delivers it again.
 */
final class EntityForwardingHandler<V> implements SequentialTarget.EventHandler<V> {
    /** Multiplied by the forwarder's ask timeout, this is about as long as the time limit for one event. */
    private static final int MAX_ATTEMPTS = 60;

    private static final Backoff OVERLOAD_BACKOFF = Backoff.between(Duration.ofMillis(50), Duration.ofSeconds(1));

    private final ConsumerHost host;
    private final Executor executor;
    private final BiConsumer<? super EntityEvent<V>, ? super Sender> function;

    EntityForwardingHandler(
            ConsumerHost host, Executor executor, BiConsumer<? super EntityEvent<V>, ? super Sender> function) {
        this.host = host;
        this.executor = executor;
        this.function = function;
    }

    @Override
    public CompletionStage<?> handle(EventBatch<V> batch, EntityEvent<V> event) {
        EntityRef<Forwarder> forwarder = host.entity(
                Forwarder.class,
                NameShortener.shorten(
                        batch.shareId().consumerKey() + "|" + event.persistenceId(),
                        NameShortener.MAX_ENTITY_ID_BYTES));
        Position position = new Position(batch.run(), event.sequenceNr());
        if (event.isGap()) { // Skip the gap if the deleted events were already forwarded.
            return ask(batch.control(), forwarder, new Reached())
                    .thenComposeAsync(
                            lastPosition -> position.isAfter(lastPosition)
                                    ? forwardGap(batch.control(), forwarder, position, event)
                                    : CompletableFuture.completedFuture(null),
                            executor);
        }
        return forwardMessages(batch.control(), forwarder, position, event);
    }

    private CompletionStage<?> forwardMessages(
            BatchControl control, EntityRef<Forwarder> forwarder, Position position, EntityEvent<V> event) {
        List<ForwardedMessage> messages = CollectingSender.collectMessages(function, event, this::encodeMessage);
        if (messages.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        // Any context keeps the request away from a node that could not read those of the messages.
        RequestContext context = messages.stream()
                .map(ForwardedMessage::context)
                .filter(each -> !each.isEmpty())
                .findAny()
                .orElse(RequestContext.empty());
        return ask(control, forwarder.withContext(context), new Forward(position, messages));
    }

    /**
     * Forwards the messages for a gap. This runs in a later task than {@link #handle}, so it must make the user's
     * function interruptible again.
     */
    private CompletionStage<?> forwardGap(
            BatchControl control, EntityRef<Forwarder> forwarder, Position position, EntityEvent<V> gap) {
        try {
            return control.callInterruptibly(() -> forwardMessages(control, forwarder, position, gap));
        } catch (Exception thrown) {
            return CompletableFuture.failedFuture(thrown);
        }
    }

    private <T> CompletionStage<T> ask(
            BatchControl control, EntityRef<Forwarder> forwarder, Request<Forwarder, T> request) {
        return sendWithRetries(() -> forwarder.ask(request), host.platform(), control, MAX_ATTEMPTS);
    }

    /**
     * Sends an idempotent request and retries it after each timeout. The event must stay in progress until the outcome
     * is certain; otherwise a reset could complete before the messages are stored.
     *
     * <p>A request that an overloaded node has refused is retried as well, unless the batch must stop. Failing the
     * event would leave the share in a long backoff after the overload has ended.
     */
    static <T> CompletionStage<T> sendWithRetries(
            Supplier<CompletionStage<T>> request, Platform platform, BatchControl control, int attemptsLeft) {
        return request.get().exceptionallyCompose(failure -> {
            Throwable cause = ConsumerFailures.unwrap(failure);
            if (attemptsLeft > 1 && cause instanceof AskTimeout) {
                return sendWithRetries(request, platform, control, attemptsLeft - 1);
            }
            if (attemptsLeft > 1 && cause instanceof Overloaded && !control.shouldStop()) {
                long delayNanos = OVERLOAD_BACKOFF.jitteredNanos(
                        MAX_ATTEMPTS - attemptsLeft + 1, platform.random().nextDouble());
                return platform.orTimeout(new CompletableFuture<T>(), Duration.ofNanos(delayNanos))
                        .exceptionallyCompose(elapsed -> sendWithRetries(request, platform, control, attemptsLeft - 1));
            }
            return CompletableFuture.failedFuture(failure);
        });
    }

    private <E extends Entity<E>> ForwardedMessage encodeMessage(
            Class<E> type, String id, Request<E, ?> message, RequestContext context) {
        return ForwardedMessage.of(host.entity(type, id), message, context);
    }
}
