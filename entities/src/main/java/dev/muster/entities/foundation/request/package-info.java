/**
 * A request in flight and its reply: the envelope, the idempotency key, their fields in frames, and the pending asks
 * of a node with their deadlines and retries.
 */
@Internal
@NullMarked
package dev.muster.entities.foundation.request;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
