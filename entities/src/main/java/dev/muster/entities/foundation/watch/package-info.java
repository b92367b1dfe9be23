/** The protocol by which nodes poll an entity for updates, and the logs from which the entity answers. */
@Internal
@NullMarked
package dev.muster.entities.foundation.watch;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
