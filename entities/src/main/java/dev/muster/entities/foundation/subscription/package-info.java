/** The subscriber's side of watches, event feeds and topics. All subscribers to one source on a node share one poll. */
@Internal
@NullMarked
package dev.muster.entities.foundation.subscription;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
