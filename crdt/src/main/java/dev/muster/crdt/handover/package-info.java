/** Carries the unacknowledged writes of a stopped node to the remaining members. */
@Internal
@NullMarked
package dev.muster.crdt.handover;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
