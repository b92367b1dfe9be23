/** Selects the store that a node is configured with, and gives the rest of the runtime access to it. */
@Internal
@NullMarked
package dev.muster.runtime.store;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
