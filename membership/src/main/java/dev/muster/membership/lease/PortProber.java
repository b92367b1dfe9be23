package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.address.SocketErrors;
import dev.muster.membership.lease.DeadMemberTracker.PortStatus;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;

/** Finds out whether anybody listens where a member did. */
final class PortProber {
    /** How long members wait for an answer. */
    static final int TIMEOUT_MILLIS = 500;

    private PortProber() {}

    /**
     * Connects to where {@code node} listens, and closes the connection at once. Blocks for up to {@code timeoutMillis}.
     *
     * <p>A refusal counts as proof that the process has ended, so every other failure is reported as silence.
     */
    static PortStatus probe(NodeId node, int timeoutMillis) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) { // like Artery, whatever socksProxyHost says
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
