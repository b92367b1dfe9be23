/** Measures requests between related entities, with and without a placement key. */
@NullMarked
package dev.muster.benchmarks.placement;

import org.jspecify.annotations.NullMarked;
