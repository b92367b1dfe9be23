package dev.muster.runtime.consumer;

import java.time.Instant;

/**
 * The stored record of an event that a consumer was told to {@linkplain EventConsumer#skip skip}. Immutable.
 *
 * @param event the event that was skipped
 * @param skippedAt when the skip was stored
 * @param reason the beginning of the failure that the event was causing
 */
public record SkippedEvent(EventRef event, Instant skippedAt, String reason) {}
