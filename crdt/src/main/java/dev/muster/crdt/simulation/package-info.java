/** Replicated data in the virtual time of the test kits. */
@Internal
@NullMarked
package dev.muster.crdt.simulation;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
