/**
 * Decides which node owns each shard, by rendezvous hashing under the load bound of Mirrokni, Thorup and Zadimoghaddam,
 * "Consistent Hashing with Bounded Loads" (SODA 2018).
 *
 * <p>This package also adapts Pekko's shard coordinator to place many shards with one write and to drain a leaving node
 * in groups. No other package depends on the internals of Pekko Cluster Sharding.
 */
@Internal
@NullMarked
package dev.muster.sharding.cluster.placement;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
