/** The entity features for pipes, timers, subscriptions, resources and {@code passivate()}. */
@Internal
@NullMarked
package dev.muster.sharding.core.pipe;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
