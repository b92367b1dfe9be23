/** Measures request latency while nodes are killed, leave, restart or start all at once. */
@NullMarked
package dev.muster.benchmarks.restart;

import org.jspecify.annotations.NullMarked;
