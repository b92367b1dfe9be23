/** Detects stalls: periods in which a JVM did not run even though the test had not paused or limited it. */
@Internal
@NullMarked
package dev.muster.testkit.stall;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
