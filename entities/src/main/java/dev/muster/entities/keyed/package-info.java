/** What happens to the copies of a request that has an idempotency key or comes from an outbox. */
@Internal
@NullMarked
package dev.muster.entities.keyed;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
