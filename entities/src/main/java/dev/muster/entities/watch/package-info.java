/** The entity feature that answers polls for live updates. */
@Internal
@NullMarked
package dev.muster.entities.watch;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
