/** Measures the write throughput and recovery time of the SQLite journal. */
@NullMarked
package dev.muster.benchmarks.store;

import org.jspecify.annotations.NullMarked;
