/**
 * A node's local copy of the replicated data, shared between threads: the shards, the keys in use, and their listeners.
 */
@Internal
@NullMarked
package dev.muster.crdt.keyspace;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
