/** Feeds entities from Kafka topics, and publishes their events. {@link dev.muster.kafka.Kafka} is the entry point. */
@NullMarked
package dev.muster.kafka;

import org.jspecify.annotations.NullMarked;
