/**
 * What the runtime plugs into handles: a record encoding from which element codecs are derived, and listeners for the
 * end of a subscription.
 */
@Internal
@NullMarked
package dev.muster.crdt.element;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
