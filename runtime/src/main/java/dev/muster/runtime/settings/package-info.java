/** The validated settings of a node, as values that every layer may read. */
@Internal
@NullMarked
package dev.muster.runtime.settings;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
