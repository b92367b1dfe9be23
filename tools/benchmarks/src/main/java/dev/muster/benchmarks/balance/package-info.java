/** How evenly shards are placed, and what moves when nodes come and go. */
@NullMarked
package dev.muster.benchmarks.balance;

import org.jspecify.annotations.NullMarked;
