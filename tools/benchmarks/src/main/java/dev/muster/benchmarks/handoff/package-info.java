/** Measures message loss, duplication, reordering and delay during planned shard hand-offs under load. */
@NullMarked
package dev.muster.benchmarks.handoff;

import org.jspecify.annotations.NullMarked;
