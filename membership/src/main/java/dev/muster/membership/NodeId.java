package dev.muster.membership;

/**
 * The identity of a node, which is one run of one process. It consists of the address and a uid that distinguishes the
 * node from earlier processes at that address, so a restarted process is a new node.
 *
 * @param host the canonical host name or IP address of the node's transport
 * @param port the canonical port of the node's transport, from 1 to 65535
 * @param uid a number chosen at random when the process starts, or the wildcard {@link #ANY_RUN}
 */
public record NodeId(String host, int port, long uid) implements Comparable<NodeId> {
    /** The wildcard uid, which stands for whichever node is running at an address. No real node has this uid. */
    public static final long ANY_RUN = 0;

    private static final int MAX_PORT = 65_535;

    /**
     * Creates a node id.
     *
     * @throws IllegalArgumentException if the host is blank or the port is out of range
     */
    public NodeId {
        requireValidAddress(host, port);
        host = host.intern(); // Members are compared all the time, and often share a host.
    }

    static void requireValidAddress(String host, int port) {
        if (host.isBlank()) {
            throw new IllegalArgumentException("host must not be blank");
        }
        if (port < 1 || port > MAX_PORT) {
            throw new IllegalArgumentException("port must be between 1 and 65535, was " + port);
        }
    }

    /** Returns the address of this node without the uid. */
    public ContactPoint contactPoint() {
        return new ContactPoint(host, port);
    }

    /** Returns the address in the form {@code host:port}, without the uid. */
    public String address() {
        return host + ":" + port;
    }

    /** Compares by host, then by port, then by uid. This total order is the same on every node. */
    @Override
    public int compareTo(NodeId other) {
        int byHost = host.equals(other.host) ? 0 : host.compareTo(other.host);
        int byPort = byHost == 0 ? Integer.compare(port, other.port) : byHost;
        return byPort == 0 ? Long.compare(uid, other.uid) : byPort;
    }

    /** Returns the id in the form {@code host:port#uid}, with the uid in hexadecimal. */
    @Override
    public String toString() {
        return address() + "#" + Long.toHexString(uid);
    }
}
