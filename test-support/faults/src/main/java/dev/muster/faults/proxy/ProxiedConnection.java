package dev.muster.faults.proxy;

import dev.muster.faults.machine.ResourceCleanup;
import dev.muster.faults.proxy.ProxyRoutingTable.Route;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * One connection through the proxy. It consists of the client's socket, the socket to the target node and one
 * {@link StreamBuffer} per direction.
 *
 * <pre>
 * HELD --direction is open--&gt; CONNECTING --connected--&gt; OPEN --both streams closed, or reset--&gt; ENDED
 * HELD --client closed--&gt; ENDED
 * CONNECTING --refused--&gt; OPEN, as if the node had reset the connection immediately
 * </pre>
 *
 * <p>When one socket breaks, the other is reset after the buffered bytes have been delivered. In a cut direction, that
 * happens once the cut heals. Confined to the proxy thread.
 */
final class ProxiedConnection {
    private enum State {
        HELD,
        CONNECTING,
        OPEN,
        ENDED
    }

    private final Selector selector;
    private final Route route;
    private final String name;
    private final int sourcePort;
    private final StreamBuffer forward;
    private final StreamBuffer reverse;
    private final ConnectionLeg client;
    private @Nullable ConnectionLeg server;
    private State state = State.HELD;

    ProxiedConnection(Selector selector, SocketChannel accepted, Route route, long nowNanos) throws IOException {
        this.selector = selector;
        this.route = route;
        this.name = String.valueOf(accepted.getRemoteAddress());
        this.sourcePort = accepted.socket().getPort();
        this.forward = new StreamBuffer(route.forward(), nowNanos);
        this.reverse = new StreamBuffer(route.reverse(), nowNanos);
        this.client = new ConnectionLeg(accepted, selector, this, forward, reverse);
        route.forward().trafficCounters().countConnection();
    }

    boolean isEnded() {
        return state == State.ENDED;
    }

    /** Returns whether the connection has reached the target node and the client has not closed it. */
    boolean isOpen() {
        return state == State.OPEN && forward.isSourceOpen();
    }

    int sourcePort() {
        return sourcePort;
    }

    /** Discards everything that either end sends from now on, including its close or reset. */
    void silence() {
        forward.onSinkClosed();
        reverse.onSinkClosed();
    }

    /** Returns whether the client is the sending node of {@code link}. */
    boolean wasOpenedAlong(ProxyLink link) {
        return route.forward().equals(link);
    }

    /** Completes the connection attempt or reads from the socket that became ready, and then writes what is due. */
    void onKeyReady(SelectionKey key, ByteBuffer scratch, long nowNanos) {
        if (state == State.CONNECTING && server != null && key == server.key()) {
            finishConnecting(server, nowNanos);
        } else if (key == client.key()) {
            readFromLeg(client, scratch, nowNanos);
        } else if (server != null) {
            readFromLeg(server, scratch, nowNanos);
        }
        pump(nowNanos);
    }

    private void readFromLeg(ConnectionLeg leg, ByteBuffer scratch, long nowNanos) {
        if (!leg.isSelectedForRead() || !leg.inbound().canAcceptBytes()) {
            return;
        }
        try {
            leg.inbound().readFrom(leg.channel(), scratch, nowNanos);
        } catch (IOException broken) {
            onLegBroken(leg, nowNanos);
        }
    }

    /** Makes all progress that is possible now, and updates the selector interests of both sockets. */
    void pump(long nowNanos) {
        if (route.forward().faults().state().isRejecting()) {
            reset();
        }
        if (state == State.HELD) {
            connectUnlessCut(nowNanos);
        }
        if (state == State.OPEN && server != null) {
            writeBuffered(forward, server, nowNanos);
            writeBuffered(reverse, client, nowNanos);
            boolean areLegsClosed = client.isClosed() && server.isClosed();
            boolean areStreamsFinished = forward.isFinished() && reverse.isFinished();
            if (areLegsClosed || areStreamsFinished) {
                close();
            }
        }
        if (state != State.ENDED) {
            client.updateInterestOps();
        }
        if (state == State.OPEN && server != null) {
            server.updateInterestOps();
        }
    }

    /** Emulates a lost SYN: the target node never sees a connection that the client closes during the cut. */
    private void connectUnlessCut(long nowNanos) {
        if (client.isClosed() || !forward.isSourceOpen()) {
            close();
        } else if (!route.isCut()) {
            connect(nowNanos);
        }
    }

    private void connect(long nowNanos) {
        SocketChannel channel = null;
        try {
            channel = SocketChannel.open();
            if (route.source() != null) {
                channel.bind(new InetSocketAddress(route.source(), 0));
            }
            ConnectionLeg leg = new ConnectionLeg(channel, selector, this, reverse, forward);
            server = leg;
            state = State.CONNECTING;
            if (channel.connect(route.target())) {
                finishConnecting(leg, nowNanos);
            } else {
                leg.key().interestOps(SelectionKey.OP_CONNECT);
            }
        } catch (IOException refused) {
            onConnectFailed(channel, nowNanos);
        }
    }

    private void finishConnecting(ConnectionLeg leg, long nowNanos) {
        try {
            if (leg.channel().finishConnect()) {
                state = State.OPEN;
            }
        } catch (IOException refused) {
            onConnectFailed(leg.channel(), nowNanos);
        }
    }

    /** A refusal travels back like a reset, so in a cut direction the client sees it only after the cut heals. */
    private void onConnectFailed(@Nullable SocketChannel channel, long nowNanos) {
        if (server == null) {
            reset();
            ResourceCleanup.closeQuietly(channel);
        } else {
            state = State.OPEN;
            onLegBroken(server, nowNanos);
        }
    }

    private void writeBuffered(StreamBuffer buffer, ConnectionLeg sink, long nowNanos) {
        if (sink.isClosed()) {
            return;
        }
        try {
            switch (buffer.writeTo(sink.channel(), nowNanos)) {
                case CLOSED -> sink.channel().shutdownOutput();
                case RESET -> sink.reset();
                case WRITTEN, BLOCKED -> {
                    // updateInterestOps() registers for the next write if one is needed.
                }
            }
        } catch (IOException broken) {
            onLegBroken(sink, nowNanos);
        }
    }

    private void onLegBroken(ConnectionLeg leg, long nowNanos) {
        leg.close();
        leg.inbound().endStream(StreamBuffer.EndKind.RESET, nowNanos);
        leg.outbound().onSinkClosed();
    }

    /** Closes both sockets so that both ends see a reset. */
    void reset() {
        if (state != State.ENDED) {
            route.forward().trafficCounters().countReset();
            client.reset();
            if (server != null) {
                server.reset();
            }
            state = State.ENDED;
        }
    }

    /** Closes both sockets normally. */
    void close() {
        client.close();
        if (server != null) {
            server.close();
        }
        state = State.ENDED;
    }

    /**
     * Returns the time until a buffered chunk is due in either direction, or {@link Long#MAX_VALUE} if none is
     * scheduled.
     */
    long nanosUntilNextWrite(long nowNanos) {
        return state == State.OPEN
                ? Math.min(forward.nanosUntilNextWrite(nowNanos), reverse.nanosUntilNextWrite(nowNanos))
                : Long.MAX_VALUE;
    }

    @Override
    public String toString() {
        return name + " " + state + ", " + forward + "; " + reverse;
    }
}
