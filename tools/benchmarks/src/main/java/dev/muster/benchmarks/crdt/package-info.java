/** Compares Muster's replicated data with Pekko Distributed Data. */
@NullMarked
package dev.muster.benchmarks.crdt;

import org.jspecify.annotations.NullMarked;
