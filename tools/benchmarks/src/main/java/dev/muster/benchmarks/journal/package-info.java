/** Journals on one Cassandra, beside each other: how fast they store, and what they lose when two nodes write one entity. */
@NullMarked
package dev.muster.benchmarks.journal;

import org.jspecify.annotations.NullMarked;
