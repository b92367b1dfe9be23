/**
 * The layer that gets a request to the node that owns the entity: placement, routing, streams between nodes, and the
 * release contract.
 */
@Internal
@NullMarked
package dev.muster.sharding.cluster;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
