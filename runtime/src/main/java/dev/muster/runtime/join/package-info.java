/**
 * Joins a node to its cluster: the compatibility checks before a join, the join itself, and the TLS certificates with
 * which nodes authenticate each other.
 */
@Internal
@NullMarked
package dev.muster.runtime.join;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
