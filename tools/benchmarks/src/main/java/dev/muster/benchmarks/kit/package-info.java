/** Measures how many seeds {@code ApplicationKit} explores per second. */
@NullMarked
package dev.muster.benchmarks.kit;

import org.jspecify.annotations.NullMarked;
