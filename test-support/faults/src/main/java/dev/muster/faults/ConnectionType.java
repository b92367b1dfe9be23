package dev.muster.faults;

import dev.muster.faults.marker.Internal;
import java.util.Locale;

/**
 * Selects among the TCP connections that one node has opened to another. Pekko's Artery transport sends only on the
 * connections that a node has opened itself, and keeps its control traffic apart from the other messages.
 */
public enum ConnectionType {
    /** The connection for requests, replies, replicated data and Pekko's gossip. */
    MESSAGE,
    /** The connection for handshakes, failure detection, leases and Pekko's system messages. */
    CONTROL,
    /** Every connection that the node has opened to the other. */
    ALL;

    /** Returns the keyword of this type in a plan, which is its name in lower case. */
    @Internal
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
