package dev.muster.runtime.consumer;

import java.time.Duration;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The status of all shares of a consumer.
 *
 * @param isPaused whether the consumer is paused
 * @param lag how long the oldest unhandled event has waited; zero if there is none
 * @param failures why shares are stalled, by share number from 0. A reason names the event, as in {@code Order|17#3},
 *     if one caused it, and disappears once a retry succeeds
 */
public record ConsumerStatus(boolean isPaused, Duration lag, SortedMap<Integer, String> failures) {
    public ConsumerStatus {
        failures = Collections.unmodifiableSortedMap(new TreeMap<>(failures));
    }
}
