/** The {@code costs} case: allocated bytes, CPU time and store round trips of single operations. */
@NullMarked
package dev.muster.benchmarks.costs;

import org.jspecify.annotations.NullMarked;
