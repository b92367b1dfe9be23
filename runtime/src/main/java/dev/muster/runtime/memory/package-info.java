/** Charges what the HTTP servers hold, request bodies and unsent responses, to the node's memory budget. */
@Internal
@NullMarked
package dev.muster.runtime.memory;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
