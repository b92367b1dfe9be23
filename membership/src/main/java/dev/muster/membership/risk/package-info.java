/** Internal: the setups that keep a node from starting, and the list in which a user accepts them, for all modules. */
@Internal
@NullMarked
package dev.muster.membership.risk;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
