/** Compares a replicated counter with an entity when all clients add to the same value. */
@NullMarked
package dev.muster.benchmarks.hot;

import org.jspecify.annotations.NullMarked;
