/** How the time of operations on replicated values grows with their size. */
@NullMarked
package dev.muster.benchmarks.growth;

import org.jspecify.annotations.NullMarked;
