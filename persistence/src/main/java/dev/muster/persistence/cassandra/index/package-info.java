/**
 * The event index, which records which entities stored events in which second, so that all events of an entity type can
 * be read in order.
 */
@Internal
@NullMarked
package dev.muster.persistence.cassandra.index;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
