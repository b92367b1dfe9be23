/**
 * A node's local copy of the replicated data, shared between threads: the shards, the keys in use, and their listeners.
 */
@NullMarked
package dev.muster.crdt.keyspace;

import org.jspecify.annotations.NullMarked;
