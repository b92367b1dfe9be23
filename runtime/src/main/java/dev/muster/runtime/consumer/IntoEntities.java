package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.runtime.Node;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.bridge.Forwarder;
import dev.muster.sharding.bridge.Forwarder.Forward;
import dev.muster.sharding.bridge.Forwarder.Position;
import dev.muster.sharding.bridge.Forwarder.Reached;
import dev.muster.sharding.bridge.Letter;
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
final class IntoEntities<V> implements InTurn.Handler<V> {
    /** With the forwarder's ask timeout, this lasts about as long as the time limit of an event. */
    private static final int MAX_ATTEMPTS = 60;

    private final Node node;
    private final Executor executor;
    private final BiConsumer<? super EntityEvent<V>, ? super Sender> function;

    IntoEntities(Node node, Executor executor, BiConsumer<? super EntityEvent<V>, ? super Sender> function) {
        this.node = node;
        this.executor = executor;
        this.function = function;
    }

    @Override
    public CompletionStage<?> handle(Batch<V> batch, EntityEvent<V> event) {
        EntityRef<Forwarder> forwarder = node.entity(
                Forwarder.class,
                ShortName.of(batch.part().consumer() + "|" + event.persistenceId(), ShortName.ENTITY_ID));
        Position at = new Position(batch.run(), event.sequenceNr());
        if (event.isGap()) { // The deleted events may have been forwarded before.
            return forwarder
                    .ask(new Reached())
                    .thenComposeAsync(
                            reached -> at.isAfter(reached)
                                    ? forwardGap(batch.control(), forwarder, at, event)
                                    : CompletableFuture.completedFuture(null),
                            executor);
        }
        return forward(forwarder, at, event);
    }

    private CompletionStage<?> forward(EntityRef<Forwarder> forwarder, Position at, EntityEvent<V> event) {
        List<Letter> letters = CollectingSender.collect(function, event, this::letter);
        if (letters.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return store(() -> forwarder.ask(new Forward(at, letters)), MAX_ATTEMPTS);
    }

    /** Runs on a later task than {@link #handle}, so it needs its own boundary around the user's function. */
    private CompletionStage<?> forwardGap(
            BatchControl control, EntityRef<Forwarder> forwarder, Position at, EntityEvent<V> gap) {
        try {
            return control.call(() -> forward(forwarder, at, gap));
        } catch (Exception thrown) {
            return CompletableFuture.failedFuture(thrown);
        }
    }

    /**
     * Repeats an idempotent request after a timeout. Until its outcome is known the event has to stay in progress, or a
     * reset could complete before the messages are stored.
     */
    static CompletionStage<Void> store(Supplier<CompletionStage<Void>> request, int attempts) {
        return request.get()
                .exceptionallyCompose(failure -> attempts > 1 && Failures.unwrap(failure) instanceof AskTimeout
                        ? store(request, attempts - 1)
                        : CompletableFuture.failedFuture(failure));
    }

    private <E extends Entity<E>> Letter letter(Class<E> type, String id, Request<E, ?> message) {
        return Letter.of(node.entity(type, id), message);
    }

    @Override
    public CompletionStage<?> forget(String consumer) {
        return CompletableFuture.runAsync(
                () -> new DeliveryBarrier(node, consumer, DeliveryBarrier.MAX_STALL).await(), executor);
    }
}
