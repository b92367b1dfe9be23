/** Measures the time until entities reply again after their node is killed, paused or partitioned. */
@NullMarked
package dev.muster.benchmarks.failover;

import org.jspecify.annotations.NullMarked;
