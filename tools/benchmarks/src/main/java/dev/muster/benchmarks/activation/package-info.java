/** Measures the entity activation rate, and the time until a new cluster replies from every shard. */
@NullMarked
package dev.muster.benchmarks.activation;

import org.jspecify.annotations.NullMarked;
