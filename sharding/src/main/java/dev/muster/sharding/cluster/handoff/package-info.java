/**
 * Decides how shards move and how a node leaves, without losing or repeating a request. The state machines here use no
 * actor and no clock; {@code cluster.routing} and the test kits run them. {@code docs/internals/hand-off.md} shows how
 * they work together.
 */
@Internal
@NullMarked
package dev.muster.sharding.cluster.handoff;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
