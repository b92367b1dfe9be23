/**
 * Serialization of the values that are sent between nodes or stored: the requests, replies, events and states of the
 * entity types in the protocol table. Values are encoded as CBOR.
 */
@Internal
@NullMarked
package dev.muster.sharding.foundation.codec;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
