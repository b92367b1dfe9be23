/** Runs Muster and stock Pekko under identical load: the same entity, messages and senders. */
@NullMarked
package dev.muster.benchmarks.load;

import org.jspecify.annotations.NullMarked;
