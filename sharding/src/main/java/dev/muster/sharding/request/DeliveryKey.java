package dev.muster.sharding.request;

/** A key that an entity uses to deduplicate a request, or to look up one of its outbox messages. */
public sealed interface DeliveryKey permits IdempotencyKey, OutboxMessageKey, SettlementQueryKey {}
