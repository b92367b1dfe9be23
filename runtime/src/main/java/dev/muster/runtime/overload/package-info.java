/** Reports the use of a node's memory budget, and the work that the node has refused or dropped under overload. */
@Internal
@NullMarked
package dev.muster.runtime.overload;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
