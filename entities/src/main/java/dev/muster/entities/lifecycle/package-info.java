/** The pure state machine that decides when an entity starts, handles inputs, restarts and stops. */
@Internal
@NullMarked
package dev.muster.entities.lifecycle;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
