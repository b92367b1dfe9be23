package dev.muster.testkit.network;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Allocates free ports on the loopback address.
 *
 * <p>The ports are below the ephemeral range, so an outgoing connection cannot take one before its node binds it or
 * while its node is down.
 */
public final class LoopbackPorts {
    public static final String HOST = "127.0.0.1";

    private static final int MIN_PORT = 18_000;
    private static final int MAX_PORT = 31_999;
    private static final int MAX_ATTEMPTS = 1_000;

    private final Set<Integer> allocated = new HashSet<>();

    /** Returns a port that is currently free and that this allocator has not returned before. */
    public synchronized int next() {
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            int port = ThreadLocalRandom.current().nextInt(MIN_PORT, MAX_PORT + 1);
            if (!allocated.contains(port) && isFree(port)) {
                allocated.add(port);
                return port;
            }
        }
        throw new IllegalStateException("No free port found between " + MIN_PORT + " and " + MAX_PORT);
    }

    private static boolean isFree(int port) {
        try (ServerSocket probe = new ServerSocket()) {
            probe.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }
}
