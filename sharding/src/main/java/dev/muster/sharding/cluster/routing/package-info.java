/**
 * Routes messages to the node that owns their shard, and moves shards between nodes. It contains the sender's and the
 * owner's side of both protocols. A planned hand-off does not lose, duplicate or reorder messages: each sender ends its
 * streams with a flush marker, as in Chandy and Lamport, "Distributed snapshots" (1985).
 */
@Internal
@NullMarked
package dev.muster.sharding.cluster.routing;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
