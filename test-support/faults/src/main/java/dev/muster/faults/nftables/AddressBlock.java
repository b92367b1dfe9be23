package dev.muster.faults.nftables;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/**
 * A block of 256 loopback addresses, {@code 127.A.B.0/24} with A from 64 to 191, so that it is neither where people put
 * services (127.0.0.x) nor where a resolver listens (127.0.0.53).
 *
 * @param number 0 to 32767
 */
record AddressBlock(int number) {
    private static final int BLOCK_COUNT = 128 * 256;
    private static final int FIRST_PORT = 25_520;
    private static final int PORT_COUNT = 100;

    /** Where a process looks first, so that concurrent ones hardly meet. */
    static AddressBlock forProcess(long pid) {
        return new AddressBlock((int) (pid % BLOCK_COUNT));
    }

    /** Where it looks next. */
    AddressBlock next() {
        return new AddressBlock((number + 1) % BLOCK_COUNT);
    }

    /** Address number {@code lastOctet} of the block, 1 to 254. */
    String address(int lastOctet) {
        return prefix() + lastOctet;
    }

    /**
     * A port for the nodes of this block.
     *
     * @throws IOException if none of those tried is free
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

    /** Whether a program could listen there now. */
    static boolean canBind(String address, int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getByName(address), port));
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** As in a rule. */
    @Override
    public String toString() {
        return prefix() + "0/24";
    }

    private String prefix() {
        return "127." + (64 + number / 256) + "." + number % 256 + ".";
    }
}
