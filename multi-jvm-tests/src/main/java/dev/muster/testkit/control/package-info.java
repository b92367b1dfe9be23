/** The control channel between a test and a forked JVM: frames, serialization and bounded queues. */
@Internal
@NullMarked
package dev.muster.testkit.control;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
