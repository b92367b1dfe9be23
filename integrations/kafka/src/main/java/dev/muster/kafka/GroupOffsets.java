package dev.muster.kafka;

import dev.muster.runtime.source.Start;

/** The result of {@link Kafka#groupOffsets}. */
record GroupOffsets(String group) implements Start {}
