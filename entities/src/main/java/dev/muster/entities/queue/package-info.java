/** The order in which the waiting inputs of one entity run. */
@Internal
@NullMarked
package dev.muster.entities.queue;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
