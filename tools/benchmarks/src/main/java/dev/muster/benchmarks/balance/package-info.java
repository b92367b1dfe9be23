/** Measures how evenly shards are placed, and how many move when nodes join and leave. */
@NullMarked
package dev.muster.benchmarks.balance;

import org.jspecify.annotations.NullMarked;
