/** Measures messaging throughput and latency between two JVMs. */
@NullMarked
package dev.muster.benchmarks.remote;

import org.jspecify.annotations.NullMarked;
