/** Starts child JVMs, sends them commands over their standard streams, and measures the resources they use. */
@NullMarked
package dev.muster.benchmarks.process;

import org.jspecify.annotations.NullMarked;
