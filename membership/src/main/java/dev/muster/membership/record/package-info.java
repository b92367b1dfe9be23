/** Decides whether the cluster in the store's record is alive. Formation, downing and the stores share these rules. */
@Internal
@NullMarked
package dev.muster.membership.record;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
