/** The archive of an entity's older replies, by which it recognizes every idempotency key for the whole retention. */
@Internal
@NullMarked
package dev.muster.entities.archive;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
