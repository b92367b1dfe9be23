package dev.muster.faults.machine;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Optional;

/**
 * A machine-wide lock on a block of loopback addresses, {@code 127.A.B.1} to {@code 127.A.B.254}.
 *
 * <p>The lock is a socket that listens on a fixed port of the first address. It keeps any two networks apart, whatever
 * their type and whichever JVM opened them, and the kernel releases it when the JVM exits.
 */
public final class LoopbackClaim implements AutoCloseable {
    /** The port of the locking socket, which no node uses. */
    static final int PORT = 25_519;

    private final ServerSocket socket;

    private LoopbackClaim(ServerSocket socket) {
        this.socket = socket;
    }

    /**
     * Claims a block, or returns empty if it is already claimed or this machine does not have the address.
     *
     * @param firstAddress the first address of the block, {@code 127.A.B.1}
     */
    public static Optional<LoopbackClaim> tryAcquire(String firstAddress) throws IOException {
        ServerSocket socket = new ServerSocket();
        try {
            socket.bind(new InetSocketAddress(firstAddress, PORT), 1);
            return Optional.of(new LoopbackClaim(socket));
        } catch (IOException unavailable) {
            socket.close();
            return Optional.empty();
        }
    }

    @Override
    public void close() {
        ResourceCleanup.closeQuietly(socket);
    }
}
