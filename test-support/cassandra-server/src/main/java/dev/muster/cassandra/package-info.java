/** A real Cassandra for tests and development: one node in a process of its own, on loopback, gone when its parent is. */
@NullMarked
package dev.muster.cassandra;

import org.jspecify.annotations.NullMarked;
