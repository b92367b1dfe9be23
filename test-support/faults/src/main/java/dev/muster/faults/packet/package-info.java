/**
 * An IPv4 packet switch with faulty links. It is a pure state machine, without sockets, threads or clocks. Checksums
 * follow RFC 1071, and TCP resets follow RFC 9293 and RFC 5961.
 */
@Internal
@NullMarked
package dev.muster.faults.packet;

import dev.muster.faults.marker.Internal;
import org.jspecify.annotations.NullMarked;
