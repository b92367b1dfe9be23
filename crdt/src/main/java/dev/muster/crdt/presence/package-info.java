/**
 * Presence tracking: sessions that end when their node departs, are hidden while it is unreachable, and can have a
 * lease, together with the listeners that observe them.
 */
@Internal
@NullMarked
package dev.muster.crdt.presence;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
