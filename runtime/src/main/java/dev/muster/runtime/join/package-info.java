/** Joins a node to its cluster: the compatibility checks before a join, and the join itself. */
@Internal
@NullMarked
package dev.muster.runtime.join;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
