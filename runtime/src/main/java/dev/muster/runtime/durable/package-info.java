/** Stores durable replicated data in the journal. */
@Internal
@NullMarked
package dev.muster.runtime.durable;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
