/**
 * Durable storage of replicated data: a log that holds a snapshot and the changes since then, and the logic that merges
 * the log back into a cluster.
 */
@NullMarked
package dev.muster.crdt.durable;

import org.jspecify.annotations.NullMarked;
