/**
 * Runs a real Kafka broker from Maven artifacts, for tests and development. It listens on loopback and exits with the
 * JVM that started it.
 */
@NullMarked
package dev.muster.kafkaserver;

import org.jspecify.annotations.NullMarked;
