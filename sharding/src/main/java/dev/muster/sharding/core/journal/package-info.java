/** The interface through which event-sourced entities reach their store, and its implementation on Pekko's plugins. */
@Internal
@NullMarked
package dev.muster.sharding.core.journal;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
