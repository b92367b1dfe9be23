package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.consumer.Target.Outcome;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive events of one share.
 *
 * @param run counts the resets of the consumer
 * @param from the stored offset before the first event
 */
record Batch<V>(
        Part part, long run, Layout layout, EventOffset from, List<EntityEvent<V>> events, BatchControl control) {

    Batch<V> first(int count) {
        return new Batch<>(part, run, layout, from, events.subList(0, count), control);
    }

    /** Returns the offset to store once the first {@code count} events are handled. */
    EventOffset offsetAfter(int count) {
        return count == 0 ? from : layout.stored(events.get(count - 1).offset());
    }

    Outcome outcome(int handled, @Nullable Throwable failure) {
        return new Outcome(handled, handled == 0 ? null : offsetAfter(handled), failure);
    }
}
