/** Limits the CPU time and disk space of nodes, and cleans up the resources that killed test runs leave behind. */
@Internal
@NullMarked
package dev.muster.testkit.limits;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
