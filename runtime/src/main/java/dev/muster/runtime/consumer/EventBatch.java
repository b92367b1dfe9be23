package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.consumer.ConsumerTarget.BatchOutcome;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batch of consecutive events that one share of a consumer passes to its target.
 *
 * @param run the consumer's run number, which every reset increases
 * @param startOffset the stored offset before the first event
 */
record EventBatch<V>(
        ShareId shareId,
        long run,
        ShareLayout layout,
        EventOffset startOffset,
        List<EntityEvent<V>> events,
        BatchControl control) {

    EventBatch<V> takeFirst(int count) {
        return new EventBatch<>(shareId, run, layout, startOffset, events.subList(0, count), control);
    }

    /** Returns the offset to store once the first {@code count} events are handled. */
    EventOffset offsetAfter(int count) {
        return count == 0
                ? startOffset
                : layout.toStoredOffset(events.get(count - 1).offset(), ShareLayout.requiresErasures(startOffset));
    }

    BatchOutcome toOutcome(int handledCount, @Nullable Throwable failure) {
        return new BatchOutcome(handledCount, handledCount == 0 ? null : offsetAfter(handledCount), failure);
    }
}
