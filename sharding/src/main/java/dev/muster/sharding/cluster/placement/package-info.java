/**
 * Decides which node owns each shard, by rendezvous hashing under the load bound of Mirrokni, Thorup and Zadimoghaddam,
 * "Consistent Hashing with Bounded Loads" (SODA 2018).
 */
@Internal
@NullMarked
package dev.muster.sharding.cluster.placement;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
