/** Steps through a fault plan in time, and shrinks a plan that has failed. */
@Internal
@NullMarked
package dev.muster.faults.plan;

import dev.muster.faults.marker.Internal;
import org.jspecify.annotations.NullMarked;
