/** Benchmarks that compare Muster with stock Pekko and other systems within a single run. */
@NullMarked
package dev.muster.benchmarks;

import org.jspecify.annotations.NullMarked;
