package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.runtime.Node;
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
 * Turns events into messages to other entities. One {@link Forwarder} per source entity stores the messages together
 * with the event's sequence number, so an event counts once however often the log repeats it.
 */
final class EntityForwardingHandler<V> implements SequentialTarget.EventHandler<V> {
    /** With the forwarder's ask timeout, this lasts about as long as the time limit of an event. */
    private static final int MAX_ATTEMPTS = 60;

    private final Node node;
    private final Executor executor;
    private final BiConsumer<? super EntityEvent<V>, ? super Sender> function;

    EntityForwardingHandler(Node node, Executor executor, BiConsumer<? super EntityEvent<V>, ? super Sender> function) {
        this.node = node;
        this.executor = executor;
        this.function = function;
    }

    @Override
    public CompletionStage<?> handle(EventBatch<V> batch, EntityEvent<V> event) {
        EntityRef<Forwarder> forwarder = node.entity(
                Forwarder.class,
                NameShortener.shorten(
                        batch.shareId().consumerKey() + "|" + event.persistenceId(),
                        NameShortener.MAX_ENTITY_ID_BYTES));
        Position position = new Position(batch.run(), event.sequenceNr());
        if (event.isGap()) { // The deleted events may have been forwarded before.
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

    /** Runs on a later task than {@link #handle}, so it needs its own boundary around the user's function. */
    private CompletionStage<?> forwardGap(
            BatchControl control, EntityRef<Forwarder> forwarder, Position position, EntityEvent<V> gap) {
        try {
            return control.callInterruptibly(() -> forwardMessages(forwarder, position, gap));
        } catch (Exception thrown) {
            return CompletableFuture.failedFuture(thrown);
        }
    }

    /**
     * Repeats an idempotent request after a timeout. Until its outcome is known the event has to stay in progress, or a
     * reset could complete before the messages are stored.
     */
    static CompletionStage<Void> retryOnTimeout(Supplier<CompletionStage<Void>> request, int maxAttempts) {
        return request.get()
                .exceptionallyCompose(
                        failure -> maxAttempts > 1 && ConsumerFailures.unwrap(failure) instanceof AskTimeout
                                ? retryOnTimeout(request, maxAttempts - 1)
                                : CompletableFuture.failedFuture(failure));
    }

    private <E extends Entity<E>> ForwardedMessage encodeMessage(Class<E> type, String id, Request<E, ?> message) {
        return ForwardedMessage.of(node.entity(type, id), message);
    }

    @Override
    public CompletionStage<?> endRun(String consumer) {
        return CompletableFuture.runAsync(
                () -> new DeliveryBarrier(node, consumer, DeliveryBarrier.MAX_STALL).awaitAllDelivered(), executor);
    }
}
