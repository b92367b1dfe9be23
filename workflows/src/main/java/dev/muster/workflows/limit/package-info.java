/**
 * Enforces each {@link dev.muster.sharding.RateLimit} for the whole cluster. One entity for each name grants permits,
 * and every attempt at a limited call needs one. {@code RateWindow} explains why no period gets too many calls, and
 * {@code PermitQueue} how callers wait.
 */
@Internal
@NullMarked
package dev.muster.workflows.limit;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
