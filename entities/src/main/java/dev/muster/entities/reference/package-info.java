/** Implements entity references and the sender of outboxes, which encode and retry requests and pass them to a route. */
@Internal
@NullMarked
package dev.muster.entities.reference;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
