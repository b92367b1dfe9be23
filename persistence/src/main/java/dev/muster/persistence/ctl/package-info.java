/** The entry point of the commands that work directly on a store, and the {@code schema} command. */
@Internal
@NullMarked
package dev.muster.persistence.ctl;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
