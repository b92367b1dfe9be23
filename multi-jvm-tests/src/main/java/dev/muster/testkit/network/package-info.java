/** Selects the network mode for the faults that a test declares, and assigns the addresses of its nodes. */
@Internal
@NullMarked
package dev.muster.testkit.network;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
