/** Filters Pekko's log output and forwards it to SLF4J. */
@Internal
@NullMarked
package dev.muster.runtime.log;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
