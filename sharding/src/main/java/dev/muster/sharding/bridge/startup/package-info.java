/**
 * The checks that a starting node runs against its store. They reject changed settings that stored data depends on, and
 * pending work that the release could not finish. {@link dev.muster.sharding.bridge.startup.ShardCountChange} converts
 * a store that is rejected for its number of shards.
 */
@Internal
@NullMarked
package dev.muster.sharding.bridge.startup;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
