/**
 * The split brain resolver, which downs a member only after it can no longer hold a lease. Start reading at
 * {@link DowningStateMachine}; the safety argument is in docs/internals/split-brain.md.
 */
@Internal
@NullMarked
package dev.muster.membership.resolver;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
