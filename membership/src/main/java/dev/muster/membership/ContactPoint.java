package dev.muster.membership;

import dev.muster.membership.marker.Internal;

/**
 * The network address at which a node may be found, such as a seed node. Unlike a {@link NodeId}, it does not identify
 * a particular process, so it stays the same across restarts.
 *
 * @param host the canonical host name or IP address of the node's transport
 * @param port the canonical port of the node's transport, from 1 to 65535
 */
public record ContactPoint(String host, int port) implements Comparable<ContactPoint> {
    /**
     * Creates a contact point.
     *
     * @throws IllegalArgumentException if the host is blank or the port is out of range
     */
    public ContactPoint {
        NodeId.requireValidAddress(host, port);
    }

    /**
     * Returns this address as a node id with the wildcard uid {@link NodeId#ANY_RUN}, for sending messages to whichever
     * node listens there.
     */
    @Internal
    public NodeId anyRun() {
        return new NodeId(host, port, NodeId.ANY_RUN);
    }

    /** Compares by host, then by port. */
    @Override
    public int compareTo(ContactPoint other) {
        int byHost = host.compareTo(other.host);
        return byHost != 0 ? byHost : Integer.compare(port, other.port);
    }

    /** Returns the address in the form {@code host:port}. */
    @Override
    public String toString() {
        return host + ":" + port;
    }
}
