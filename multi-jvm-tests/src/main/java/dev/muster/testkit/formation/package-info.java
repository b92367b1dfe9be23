/** How the nodes of a test form their cluster, and the membership changes that they push to the kit. */
@Internal
@NullMarked
package dev.muster.testkit.formation;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
