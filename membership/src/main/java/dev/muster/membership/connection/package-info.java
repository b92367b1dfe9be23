/**
 * Replaces TCP connections that have stopped delivering. Artery keeps two connections to each peer, and waits for the
 * kernel to report a failure, which takes minutes if packets are dropped silently. Here, every message carries a
 * {@linkplain dev.muster.membership.connection.ConnectionStamps stamp} that numbers it and acknowledges the peer's
 * messages, and a connection whose acknowledgments stop is closed, so that Artery opens a new one. The
 * checks and the attempts to connect have a budget for each node.
 */
@Internal
@NullMarked
package dev.muster.membership.connection;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
