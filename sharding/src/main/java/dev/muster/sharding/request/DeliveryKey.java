package dev.muster.sharding.request;

/** By what an entity knows a request that is not to run twice. */
public sealed interface DeliveryKey permits IdempotencyKey, OutboxMessageKey, SettlementQueryKey {}
