/** Compares event writes on Muster's PostgreSQL store with one unfenced {@code INSERT} per commit. */
@NullMarked
package dev.muster.benchmarks.postgresql;

import org.jspecify.annotations.NullMarked;
