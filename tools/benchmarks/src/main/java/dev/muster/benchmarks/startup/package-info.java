/** Measures the time, CPU time and memory from process launch until a new cluster serves its first request. */
@NullMarked
package dev.muster.benchmarks.startup;

import org.jspecify.annotations.NullMarked;
