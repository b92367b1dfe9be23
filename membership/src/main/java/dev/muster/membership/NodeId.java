package dev.muster.membership;

/**
 * One run of one process: where it listens, and the number that tells this run from an earlier one at the same
 * address. A restart is a new node.
 *
 * @param host the canonical host of the transport
 * @param port the canonical port of the transport, 1 to 65535
 * @param uid chosen at random when the process starts; {@link #ANY_RUN} stands for whichever run is found there
 */
public record NodeId(String host, int port, long uid) implements Comparable<NodeId> {
    /** A uid that no process has: whichever run is found at the address. */
    public static final long ANY_RUN = 0;

    private static final int MAX_PORT = 65_535;

    /** Checks the port and the host. */
    public NodeId {
        requireValidAddress(host, port);
    }

    static void requireValidAddress(String host, int port) {
        if (host.isBlank()) {
            throw new IllegalArgumentException("host must not be blank");
        }
        if (port < 1 || port > MAX_PORT) {
            throw new IllegalArgumentException("port must be between 1 and 65535, was " + port);
        }
    }

    /** Where it listens, whichever run it is. */
    public ContactPoint contactPoint() {
        return new ContactPoint(host, port);
    }

    /** {@code host:port}, without the uid. */
    public String address() {
        return host + ":" + port;
    }

    /** By host, then port, then uid: a total order that is the same on every node. */
    @Override
    public int compareTo(NodeId other) {
        int byHost = host.compareTo(other.host);
        int byPort = byHost == 0 ? Integer.compare(port, other.port) : byHost;
        return byPort == 0 ? Long.compare(uid, other.uid) : byPort;
    }

    /** {@code host:port#uid}, the uid in hexadecimal. */
    @Override
    public String toString() {
        return address() + "#" + Long.toHexString(uid);
    }
}
