/** Holds the downing provider, whose name is fixed by configurations. See {@code resolver} and {@code nodelease}. */
@Internal
@NullMarked
package dev.muster.membership.lease;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
