package dev.muster.entities.foundation.request;

/** A key that an entity uses to deduplicate a request, to look up an outbox message, or to answer a poll. */
public sealed interface DeliveryKey permits IdempotencyKey, OutboxMessageKey, SettlementQueryKey, WatchKey {}
