package dev.muster.faults.nftables;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/**
 * A block of 256 loopback addresses, {@code 127.A.B.0/24}. A ranges from 64 to 191, which avoids the addresses of local
 * services (127.0.0.x) and of the DNS resolver (127.0.0.53).
 *
 * @param number the index of the block, 0 to 32767
 */
record AddressBlock(int number) {
    private static final int BLOCK_COUNT = 128 * 256;
    private static final int FIRST_PORT = 25_520;
    private static final int PORT_COUNT = 100;

    /**
     * Returns the block that a process tries first. It depends on the process id, so concurrent processes rarely
     * collide.
     */
    static AddressBlock forProcess(long pid) {
        return new AddressBlock((int) (pid % BLOCK_COUNT));
    }

    /** Returns the following block, wrapping around after the last. */
    AddressBlock next() {
        return new AddressBlock((number + 1) % BLOCK_COUNT);
    }

    /** Returns the address with the given last octet, 1 to 254. */
    String address(int lastOctet) {
        return prefix() + lastOctet;
    }

    /**
     * Returns a port for the nodes of this block.
     *
     * @throws IOException if no port in the range is free
     */
    int findFreePort() throws IOException {
        for (int port = FIRST_PORT; port < FIRST_PORT + PORT_COUNT; port++) {
            if (canBind(address(1), port)) {
                return port;
            }
        }
        throw new IOException(
                "No port from " + FIRST_PORT + " to " + (FIRST_PORT + PORT_COUNT - 1) + " is free at " + address(1));
    }

    static boolean canBind(String address, int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getByName(address), port));
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns the block in CIDR notation, as nftables rules use it. */
    @Override
    public String toString() {
        return prefix() + "0/24";
    }

    private String prefix() {
        return "127." + (64 + number / 256) + "." + number % 256 + ".";
    }
}
