/**
 * Operating system support for fault injection: running system programs, checking Linux capabilities, reserving
 * loopback addresses and cleaning up after the JVM dies. It also parses the command lines of the demo and the
 * simulator. Tests do not need to use it directly.
 */
@Internal
@NullMarked
package dev.muster.faults.machine;

import dev.muster.faults.marker.Internal;
import org.jspecify.annotations.NullMarked;
