package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.bridge.ForwardedMessage;
import dev.muster.sharding.bridge.Forwarder;
import dev.muster.sharding.bridge.Forwarder.Forward;
import dev.muster.sharding.bridge.Forwarder.Position;
import dev.muster.sharding.bridge.Forwarder.Reached;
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
            return forwarder
                    .ask(new Reached())
                    .thenComposeAsync(
                            lastPosition -> position.isAfter(lastPosition)
                                    ? forwardGap(batch.control(), forwarder, position, event)
                                    : CompletableFuture.completedFuture(null),
                            executor);
        }
        return forwardMessages(forwarder, position, event);
    }

    private CompletionStage<?> forwardMessages(
            EntityRef<Forwarder> forwarder, Position position, EntityEvent<V> event) {
        List<ForwardedMessage> messages = CollectingSender.collectMessages(function, event, this::encodeMessage);
        if (messages.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return retryOnTimeout(() -> forwarder.ask(new Forward(position, messages)), MAX_ATTEMPTS);
    }

    /**
     * Forwards the messages for a gap. This runs in a later task than {@link #handle}, so it must make the user's
     * function interruptible again.
     */
    private CompletionStage<?> forwardGap(
            BatchControl control, EntityRef<Forwarder> forwarder, Position position, EntityEvent<V> gap) {
        try {
            return control.callInterruptibly(() -> forwardMessages(forwarder, position, gap));
        } catch (Exception thrown) {
            return CompletableFuture.failedFuture(thrown);
        }
    }

    /**
     * Sends an idempotent request and retries it after each timeout. The event must stay in progress until the outcome
     * is certain; otherwise a reset could complete before the messages are stored.
     */
    static CompletionStage<Void> retryOnTimeout(Supplier<CompletionStage<Void>> request, int maxAttempts) {
        return request.get()
                .exceptionallyCompose(
                        failure -> maxAttempts > 1 && ConsumerFailures.unwrap(failure) instanceof AskTimeout
                                ? retryOnTimeout(request, maxAttempts - 1)
                                : CompletableFuture.failedFuture(failure));
    }

    private <E extends Entity<E>> ForwardedMessage encodeMessage(Class<E> type, String id, Request<E, ?> message) {
        return ForwardedMessage.of(host.entity(type, id), message);
    }
}
