/**
 * Controls which nodes may act: each holds a lease from a quorum of the members (Gray and Cheriton, "Leases", SOSP
 * 1989). {@link MusterDowning} is here only because configurations and joining nodes name it.
 */
@Internal
@NullMarked
package dev.muster.membership.lease;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
