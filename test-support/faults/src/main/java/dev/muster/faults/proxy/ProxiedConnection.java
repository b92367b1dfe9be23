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
 * One connection through the proxy: the leg of its opener, the leg to the node that listens, and a {@link StreamBuffer} each way.
 *
 * <pre>
 * HELD --direction is not cut--> CONNECTING --connected--> OPEN --both ways closed, or reset--> ENDED
 *   \--opener gave up--> ENDED       \--refused--> OPEN, as if the node had reset it at once
 * </pre>
 *
 * A broken leg resets the other one, behind what it had sent: in a direction that is cut, once that is healed. Not thread
 * safe: the thread of the proxy owns it.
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
    private final StreamBuffer forward;
    private final StreamBuffer reverse;
    private final ConnectionLeg client;
    private @Nullable ConnectionLeg server;
    private State state = State.HELD;

    ProxiedConnection(Selector selector, SocketChannel accepted, Route route, long nowNanos) throws IOException {
        this.selector = selector;
        this.route = route;
        this.name = String.valueOf(accepted.getRemoteAddress());
        this.forward = new StreamBuffer(route.forward(), nowNanos);
        this.reverse = new StreamBuffer(route.reverse(), nowNanos);
        this.client = new ConnectionLeg(accepted, selector, this, forward, reverse);
        route.forward().trafficCounters().countConnection();
    }

    boolean isEnded() {
        return state == State.ENDED;
    }

    /** Whether its opener is the {@code from} of the direction. */
    boolean wasOpenedAlong(ProxyLink link) {
        return route.forward().equals(link);
    }

    /** Takes in what a leg has for it. */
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
        if (!leg.isReadable() || !leg.inbound().canAcceptBytes()) {
            return;
        }
        try {
            leg.inbound().readFrom(leg.channel(), scratch, nowNanos);
        } catch (IOException broken) {
            onLegBroken(leg, nowNanos);
        }
    }

    /** Does what can be done now, and asks to be told when there is more. */
    void pump(long nowNanos) {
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

    /** As if the first packet of the connection had not arrived: who gives up meanwhile leaves nothing behind. */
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

    /** The refusal is an answer, too: it passes as a reset does, in a direction that is cut once that is healed. */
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
                    // asked for when needed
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

    /** Ends it so that both ends see a reset. */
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

    /** Ends it. */
    void close() {
        client.close();
        if (server != null) {
            server.close();
        }
        state = State.ENDED;
    }

    /** How long until time alone lets something go on; {@link Long#MAX_VALUE} = never. */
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
