/**
 * Rolling releases: the contract that records the schemas of stored data, and the rules for when a new release may
 * start to write data that the previous one cannot read.
 */
@Internal
@NullMarked
package dev.muster.sharding.cluster.release;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
