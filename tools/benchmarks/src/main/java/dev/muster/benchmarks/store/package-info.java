/** Provides the stores of benchmark nodes, and measures the write throughput and recovery time on SQLite. */
@NullMarked
package dev.muster.benchmarks.store;

import org.jspecify.annotations.NullMarked;
