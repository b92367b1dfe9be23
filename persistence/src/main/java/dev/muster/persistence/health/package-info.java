/** The faults and write counts that a store reports to the readiness checks and metrics of its node. */
@Internal
@NullMarked
package dev.muster.persistence.health;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
