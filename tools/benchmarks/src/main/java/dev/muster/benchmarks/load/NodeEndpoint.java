package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.HostMachine;

/** Where a node listens, on this machine. */
public record NodeEndpoint(String host, int port) {
    /** A port of the loopback interface that was free just now. */
    public static NodeEndpoint freeLoopback() {
        return new NodeEndpoint("127.0.0.1", HostMachine.freePorts(1).get(0));
    }

    /** Reads {@link #address}. */
    static NodeEndpoint parse(String address) {
        int colon = address.lastIndexOf(':');
        return new NodeEndpoint(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    }

    /** {@code host:port}. */
    public String address() {
        return host + ":" + port;
    }
}
