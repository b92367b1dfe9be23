package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.Machine;

/** Where a node listens, on this machine. */
public record Place(String host, int port) {
    /** A port of the loopback interface that was free just now. */
    public static Place free() {
        return new Place("127.0.0.1", Machine.freePorts(1).get(0));
    }

    /** Reads {@link #address}. */
    static Place parse(String address) {
        int colon = address.lastIndexOf(':');
        return new Place(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    }

    /** {@code host:port}. */
    public String address() {
        return host + ":" + port;
    }
}
