/** Lets a node act only while it holds a lease from a quorum (Gray and Cheriton, "Leases", SOSP 1989). */
@Internal
@NullMarked
package dev.muster.membership.nodelease;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
