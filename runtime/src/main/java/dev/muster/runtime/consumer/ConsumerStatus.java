package dev.muster.runtime.consumer;

import java.time.Duration;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The cluster-wide status of a consumer, combined from all of its shares (partitions). Returned by
 * {@link EventConsumer#status}. Immutable.
 *
 * @param isPaused whether any share of the consumer is paused
 * @param lag how long the oldest unhandled event has been waiting; zero if there is none. While the event log is stalled,
 *     it is at least the duration of the stall
 * @param failures the reason why each stalled share is stalled, by share number from 0 to 15. If an event caused the
 *     failure, the reason contains its key, such as {@code Order|17#3}. An entry disappears once a retry succeeds
 */
public record ConsumerStatus(boolean isPaused, Duration lag, SortedMap<Integer, String> failures) {
    /** Creates a status with an unmodifiable copy of {@code failures}. */
    public ConsumerStatus {
        failures = Collections.unmodifiableSortedMap(new TreeMap<>(failures));
    }
}
