/** The entity feature that answers polls for live updates. */
@Internal
@NullMarked
package dev.muster.sharding.core.watch;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
