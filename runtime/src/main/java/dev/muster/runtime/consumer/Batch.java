package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Events of one share that follow each other.
 *
 * @param run how often the consumer was set back
 * @param from where the first one was read from
 * @param isOver whether another reader may have them by now, so that no more of them should be handled
 * @param begins is told of each before it is handled
 */
record Batch<V>(
        Part part,
        long run,
        EventOffset from,
        List<EntityEvent<V>> events,
        BooleanSupplier isOver,
        Consumer<EntityEvent<V>> begins) {
    /** The first ones of them. */
    Batch<V> first(int count) {
        return new Batch<>(part, run, from, events.subList(0, count), isOver, begins);
    }
}
