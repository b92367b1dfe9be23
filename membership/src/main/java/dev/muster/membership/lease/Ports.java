package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.lease.Deaths.Port;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Locale;

/** Finds out whether anybody listens where a member did. */
final class Ports {
    /** How long members wait for an answer. */
    static final int TIMEOUT_MILLIS = 500;

    private static final String REFUSED = "refused";

    private Ports() {}

    /**
     * Connects to where {@code node} listens, and closes the connection at once. Blocks for up to {@code timeoutMillis}.
     *
     * <p>Java has one exception for several errors of the operating system, and only its text tells a refusal from the rest. Where that
     * text is in another language, a refusal is taken for silence, and a dead member is replaced as late as a silent one.
     */
    static Port attempt(NodeId node, int timeoutMillis) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(node.host(), node.port()), timeoutMillis);
            return Port.OPEN;
        } catch (ConnectException failure) {
            String text = String.valueOf(failure.getMessage()).toLowerCase(Locale.ROOT);
            return text.contains(REFUSED) ? Port.REFUSED : Port.SILENT;
        } catch (IOException | RuntimeException failure) {
            return Port.SILENT;
        }
    }
}
