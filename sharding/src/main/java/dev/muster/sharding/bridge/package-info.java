/**
 * Entry points for Muster's other modules: deduplicated messages from senders that are not entities, inspection of
 * stored state as JSON, and encoding of values outside an entity's protocol.
 */
@Internal
@NullMarked
package dev.muster.sharding.bridge;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
