/** Muster's replicated data beside Pekko Distributed Data. */
@NullMarked
package dev.muster.benchmarks.crdt;

import org.jspecify.annotations.NullMarked;
