package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.HostMachine;

/** The host and port at which a node on this machine listens. */
public record NodeEndpoint(String host, int port) {
    /** Returns a loopback endpoint whose port was free at the time of the call. */
    public static NodeEndpoint freeLoopback() {
        return new NodeEndpoint("127.0.0.1", HostMachine.freePorts(1).get(0));
    }

    /** Parses the format of {@link #address}. */
    static NodeEndpoint parse(String address) {
        int colon = address.lastIndexOf(':');
        return new NodeEndpoint(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    }

    /** Returns the endpoint as {@code host:port}. */
    public String address() {
        return host + ":" + port;
    }
}
