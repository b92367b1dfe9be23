package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.reading.ConsumerLog;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * An erasure passes through a share and its target as an {@link EntityEvent} with the payload
 * {@link ConsumerLog.Erasure}, so it is ordered, deduplicated, retried and skipped by the same code as an event. This
 * class separates the two just before the user's code is called.
 */
final class ErasureItems {
    /** Stands for the event's name in an {@link EventRef}. */
    static final String NAME = "(erasure)";

    private ErasureItems() {}

    static boolean isErasure(EntityEvent<?> item) {
        return !item.isGap() && item.event() instanceof ConsumerLog.Erasure;
    }

    static EntityErasure toErasure(EntityEvent<?> item) {
        return new EntityErasure(item.persistenceId(), item.sequenceNr(), item.history());
    }

    static <V> Function<EntityEvent<V>, CompletionStage<?>> dispatch(
            Function<? super EntityEvent<V>, ? extends CompletionStage<?>> onEvent,
            Function<? super EntityErasure, ? extends CompletionStage<?>> onErasure) {
        return item -> isErasure(item) ? onErasure.apply(toErasure(item)) : onEvent.apply(item);
    }

    static <V> BiConsumer<EntityEvent<V>, Sender> dispatch(
            BiConsumer<? super EntityEvent<V>, ? super Sender> onEvent,
            BiConsumer<? super EntityErasure, ? super Sender> onErasure) {
        return (item, sender) -> {
            if (isErasure(item)) {
                onErasure.accept(toErasure(item), sender);
            } else {
                onEvent.accept(item, sender);
            }
        };
    }

    static <V> Sql.Writer<V> dispatchSql(Sql.Writer<V> onEvent, Sql.Eraser onErasure) {
        return (item, connection) -> {
            if (isErasure(item)) {
                onErasure.erase(toErasure(item), connection);
            } else {
                onEvent.write(item, connection);
            }
        };
    }
}
