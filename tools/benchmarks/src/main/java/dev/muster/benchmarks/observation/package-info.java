/** Measures the overhead of metrics and tracing per ask. */
@NullMarked
package dev.muster.benchmarks.observation;

import org.jspecify.annotations.NullMarked;
