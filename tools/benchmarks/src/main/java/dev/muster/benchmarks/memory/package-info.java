/** Measures the heap usage of an idle entity and of a passivated entity id. */
@NullMarked
package dev.muster.benchmarks.memory;

import org.jspecify.annotations.NullMarked;
