/** Lets replicated data encode its elements with the entity codec. */
@Internal
@NullMarked
package dev.muster.runtime.element;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
