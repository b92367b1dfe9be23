package dev.muster.sharding.entity;

import java.util.function.Supplier;

/**
 * The mailbox message for a completed pipe: the instance that started it, the request that it produced, and its trace
 * context. The simple name of this class is a documented metric and span label, so it must not change.
 */
record Piped(EntityInstance startedBy, Supplier<Object> request, String trace) {}
