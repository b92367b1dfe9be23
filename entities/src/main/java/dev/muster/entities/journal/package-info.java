/** An actor system's access to its store: the limits on its use, and journal sessions. */
@Internal
@NullMarked
package dev.muster.entities.journal;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
