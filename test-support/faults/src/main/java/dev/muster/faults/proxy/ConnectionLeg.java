package dev.muster.faults.proxy;

import dev.muster.faults.machine.ResourceCleanup;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;

/** One of the two sockets that a {@link ProxiedConnection} connects. Confined to the proxy thread. */
final class ConnectionLeg {
    private final SocketChannel channel;
    private final SelectionKey key;
    private final StreamBuffer inbound;
    private final StreamBuffer outbound;
    private boolean isClosed;

    /** {@code inbound} buffers the bytes read from this socket, and {@code outbound} the bytes to be written to it. */
    ConnectionLeg(
            SocketChannel channel,
            Selector selector,
            ProxiedConnection connection,
            StreamBuffer inbound,
            StreamBuffer outbound)
            throws IOException {
        channel.configureBlocking(false);
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
        this.channel = channel;
        this.key = channel.register(selector, 0, connection);
        this.inbound = inbound;
        this.outbound = outbound;
    }

    SocketChannel channel() {
        return channel;
    }

    SelectionKey key() {
        return key;
    }

    StreamBuffer inbound() {
        return inbound;
    }

    StreamBuffer outbound() {
        return outbound;
    }

    boolean isClosed() {
        return isClosed;
    }

    boolean isSelectedForRead() {
        return !isClosed && key.isValid() && key.isReadable();
    }

    /**
     * Registers interest in reading while the inbound buffer has room, and in writing while the outbound buffer is
     * blocked.
     */
    void updateInterestOps() {
        if (!isClosed && key.isValid()) {
            int read = inbound.canAcceptBytes() ? SelectionKey.OP_READ : 0;
            int write = outbound.isBlocked() ? SelectionKey.OP_WRITE : 0;
            if (key.interestOps() != (read | write)) {
                key.interestOps(read | write);
            }
        }
    }

    void close() {
        isClosed = true;
        ResourceCleanup.closeQuietly(channel);
    }

    /** Closes the socket so that its peer sees a reset. */
    void reset() {
        if (!isClosed) {
            try {
                channel.setOption(StandardSocketOptions.SO_LINGER, 0);
            } catch (IOException alreadyBroken) {
                // The connection is already broken, so the peer sees an error anyway.
            }
            close();
        }
    }
}
