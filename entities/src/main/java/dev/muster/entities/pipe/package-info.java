/** The entity features for pipes, timers, subscriptions, resources and {@code passivate()}. */
@Internal
@NullMarked
package dev.muster.entities.pipe;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
