/** Measures the latency and fan-out of watches, event feeds and topics. */
@NullMarked
package dev.muster.benchmarks.watch;

import org.jspecify.annotations.NullMarked;
