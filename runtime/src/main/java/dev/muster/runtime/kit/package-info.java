/** The internals of {@code ApplicationKit}: runs of a seed, the search over seeds, shrinking, and failure reports. */
@Internal
@NullMarked
package dev.muster.runtime.kit;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
