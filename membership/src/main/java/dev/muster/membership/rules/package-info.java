/** Names the rules of formation and downing, so that a simulation can disable one and must then find a violation. */
@Internal
@NullMarked
package dev.muster.membership.rules;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
