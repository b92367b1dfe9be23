/** Measures sources and the sink on a real broker, beside Pekko's Kafka connector. */
@NullMarked
package dev.muster.benchmarks.kafka;

import org.jspecify.annotations.NullMarked;
