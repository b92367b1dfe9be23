/** Measures the CPU cost and the latency of a node's HTTP endpoints. */
@NullMarked
package dev.muster.benchmarks.pages;

import org.jspecify.annotations.NullMarked;
