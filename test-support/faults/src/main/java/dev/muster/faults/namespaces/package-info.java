/**
 * A faulty network built from Linux network namespaces, in which all packets pass through a switch in this JVM; see the
 * kernel's tuntap.txt and namespaces(7).
 */
@Internal
@NullMarked
package dev.muster.faults.namespaces;

import dev.muster.faults.marker.Internal;
import org.jspecify.annotations.NullMarked;
