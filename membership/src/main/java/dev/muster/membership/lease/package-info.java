/**
 * Controls which nodes may act and when a member may be replaced. Each node holds a lease from a quorum of the members
 * (Gray and Cheriton, "Leases", SOSP 1989), and a member is downed only after it can no longer hold one. Start reading
 * at {@link DowningStateMachine}; the safety argument is in docs/internals/split-brain.md.
 */
@Internal
@NullMarked
package dev.muster.membership.lease;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
