/**
 * An actor system's access to its store: the limits on its use, journal sessions, and the adapter for Pekko's plugins.
 */
@Internal
@NullMarked
package dev.muster.sharding.core.journal;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
