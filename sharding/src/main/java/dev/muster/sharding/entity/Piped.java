package dev.muster.sharding.entity;

import java.util.function.Supplier;

/** A pipe's request, the instance that began the pipe, and its trace context. */
record Piped(EntityInstance startedBy, Supplier<Object> request, String trace) {}
