/**
 * Compares journals on one Cassandra server: their throughput, and the events they lose when two nodes write to the
 * same entity.
 */
@NullMarked
package dev.muster.benchmarks.journal;

import org.jspecify.annotations.NullMarked;
