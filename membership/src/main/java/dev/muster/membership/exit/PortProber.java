package dev.muster.membership.exit;

import dev.muster.membership.NodeId;
import dev.muster.membership.address.SocketErrors;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;

/** Checks whether a process is listening on a member's TCP port. */
public final class PortProber {
    /** The connect timeout with which members probe each other. */
    public static final int TIMEOUT_MILLIS = 500;

    private PortProber() {}

    /**
     * Connects to the address of {@code node} and closes the connection immediately. Blocks for up to
     * {@code timeoutMillis}.
     *
     * <p>Every failure other than a refusal is reported as inconclusive.
     */
    public static PortStatus probe(NodeId node, int timeoutMillis) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) { // Like Artery, ignore the socksProxyHost property.
            InetSocketAddress address = new InetSocketAddress(node.host(), node.port());
            long startNanos = System.nanoTime();
            try {
                socket.connect(address, timeoutMillis);
                return PortStatus.OPEN;
            } catch (IOException failure) {
                Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
                return SocketErrors.isRefusal(failure, elapsed) ? PortStatus.REFUSED : PortStatus.INCONCLUSIVE;
            }
        } catch (IOException | RuntimeException failure) {
            return PortStatus.INCONCLUSIVE;
        }
    }
}
