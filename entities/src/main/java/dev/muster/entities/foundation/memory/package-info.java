/** The node's memory budget, which bounds the sum of everything that Muster holds on behalf of traffic. */
@Internal
@NullMarked
package dev.muster.entities.foundation.memory;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
