/**
 * Runs real Cassandra servers for tests and development. Each server has its own process, listens on loopback, and
 * exits with its parent.
 */
@NullMarked
package dev.muster.cassandra;

import org.jspecify.annotations.NullMarked;
