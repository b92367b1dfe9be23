/** The entity feature that runs pipes and timers. */
@Internal
@NullMarked
package dev.muster.sharding.core.pipe;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
