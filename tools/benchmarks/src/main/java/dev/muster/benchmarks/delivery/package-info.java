/** Measures the cost of exactly-once transfers between entities. */
@NullMarked
package dev.muster.benchmarks.delivery;

import org.jspecify.annotations.NullMarked;
