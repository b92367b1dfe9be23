/** An actor system's access to its store: the limits on its use, and journal sessions. */
@Internal
@NullMarked
package dev.muster.sharding.core.journal;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
