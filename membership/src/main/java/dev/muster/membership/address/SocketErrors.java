package dev.muster.membership.address;

import dev.muster.membership.log.OneLineLogger;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Distinguishes socket errors that share one Java exception class, independently of the locale and the C library.
 *
 * <p>Java does not expose {@code errno}. A {@link ConnectException} can mean a refused connection or a timeout in the
 * kernel, and a {@link BindException} can mean a port in use, a non-local address or a missing permission. Only the
 * message differs, and it depends on the operating system and the locale. This class therefore provokes the error in
 * question on loopback, using ports that it holds itself, and compares the messages. If that fails, the methods return
 * false. Thread safe.
 */
public final class SocketErrors {
    private static final Logger LOG = OneLineLogger.of(SocketErrors.class);

    /** TCP gives up only after a retransmission, and the first one is due after a second (RFC 6298, section 2.1). */
    private static final Duration MIN_KERNEL_TIMEOUT = Duration.ofSeconds(1);

    private static final int SAMPLE_TIMEOUT_MILLIS = 500;
    private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();

    private static volatile @Nullable String refusalMessage;

    private SocketErrors() {}

    /**
     * Returns whether the peer refused a connection. A timeout must never be mistaken for a refusal, so the failure
     * must both have the message of a refusal and occur too early to be a timeout. The second condition covers locales
     * whose messages degrade to question marks. May block for a second.
     *
     * @param elapsed how long the call to {@link Socket#connect} took
     */
    public static boolean isRefusal(IOException failure, Duration elapsed) {
        if (!(failure instanceof ConnectException) || elapsed.compareTo(MIN_KERNEL_TIMEOUT) >= 0) {
            return false;
        }
        String expectedMessage = refusalMessage;
        if (expectedMessage == null) {
            expectedMessage = sampleRefusal().orElse(null);
            refusalMessage = expectedMessage;
        }
        return expectedMessage != null && expectedMessage.equals(systemMessage(failure));
    }

    /**
     * Returns whether a bind failed because another socket has the port. The message may have a prefix, as in Pekko.
     */
    public static boolean isPortInUse(IOException failure) {
        try (ServerSocket holder = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket second = new Socket(Proxy.NO_PROXY)) {
            try {
                second.bind(holder.getLocalSocketAddress());
                return false;
            } catch (BindException sample) {
                String inUse = systemMessage(sample);
                return inUse != null && String.valueOf(failure.getMessage()).contains(inUse);
            }
        } catch (IOException noSample) {
            return false;
        }
    }

    /**
     * Provokes a refused connection and returns its message. The target is the client port of a loopback connection
     * that this method holds open. Nothing listens on that port, and unlike a port that was just closed, no other
     * process can bind it in the meantime.
     */
    private static Optional<String> sampleRefusal() {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket client = new Socket(Proxy.NO_PROXY);
                Socket probe = new Socket(Proxy.NO_PROXY)) {
            client.bind(new InetSocketAddress(listener.getInetAddress(), 0));
            client.connect(listener.getLocalSocketAddress(), SAMPLE_TIMEOUT_MILLIS);
            long startNanos = System.nanoTime();
            try {
                probe.connect(client.getLocalSocketAddress(), SAMPLE_TIMEOUT_MILLIS);
            } catch (ConnectException sample) {
                if (System.nanoTime() - startNanos < MIN_KERNEL_TIMEOUT.toNanos()) {
                    return Optional.ofNullable(systemMessage(sample));
                }
            }
        } catch (IOException failure) {
            if (!HAS_WARNED.getAndSet(true)) {
                LOG.warn(
                        "Cannot recognize refused connections, because a test on loopback failed: [{}]. A crashed member"
                                + " on another machine is replaced only when its lease has expired. Check that the"
                                + " firewall allows loopback traffic.",
                        failure.toString());
            }
        }
        return Optional.empty();
    }

    /** Removes the address that the JDK appends after a colon if {@code jdk.includeInExceptions} is set. */
    private static @Nullable String systemMessage(IOException failure) {
        String message = failure.getMessage();
        if (message == null) {
            return null;
        }
        int colon = message.indexOf(": ");
        return colon > 0 ? message.substring(0, colon) : message;
    }
}
