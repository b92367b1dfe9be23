/** Shuts a node down gracefully, and exits the process when a node cannot continue. */
@Internal
@NullMarked
package dev.muster.runtime.shutdown;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
