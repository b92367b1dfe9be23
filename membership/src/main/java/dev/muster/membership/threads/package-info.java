/** Internal: the owner of a node's threads and timers, for all modules. */
@Internal
@NullMarked
package dev.muster.membership.threads;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
