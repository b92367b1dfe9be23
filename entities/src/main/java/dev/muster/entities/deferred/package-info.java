/** The entity feature that holds the requests whose replies are deferred. */
@Internal
@NullMarked
package dev.muster.entities.deferred;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
