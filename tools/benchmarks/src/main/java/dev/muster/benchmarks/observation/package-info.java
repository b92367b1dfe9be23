/** What metrics and traces cost an ask. */
@NullMarked
package dev.muster.benchmarks.observation;

import org.jspecify.annotations.NullMarked;
