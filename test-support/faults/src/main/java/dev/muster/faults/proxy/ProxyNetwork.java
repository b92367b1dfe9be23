package dev.muster.faults.proxy;

import dev.muster.faults.Attachment;
import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.faults.Reordering;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.FaultyNetwork;
import dev.muster.faults.link.LinkFaults;
import dev.muster.faults.link.LinkState;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * A network in which each node advertises its own loopback address, on which a TCP proxy in this JVM listens. The node
 * itself listens on another port of the same address. Requires no privileges. Thread safe.
 *
 * <p>The proxy identifies the connecting node by the source address, so a node must open its connections from its own
 * address. Connections from other addresses pass without faults.
 *
 * <p>The proxy terminates TCP on both sides, so the faults apply to byte streams and not to packets:
 *
 * <ul>
 *   <li>A cut buffers up to 256 KiB per connection, followed by any close or reset, and then the sender's window fills.
 *       After the cut heals, all bytes are delivered in order, as TCP retransmission would deliver them.
 *   <li>Connecting in a cut direction succeeds, where a real network would time out, but no data gets through. The
 *       target node sees the connection after the cut heals, unless the client has closed it by then. In the open
 *       direction of a one-way cut, connections work and carry the client's data.
 *   <li>Connecting to a node that is not listening succeeds and is reset immediately, instead of being refused.
 *   <li>Connecting from or to a node whose proxy is down also succeeds and is reset immediately.
 *   <li>The proxy keeps reading a silenced connection and discards the bytes, so the sender's window never fills.
 *   <li>Delays apply to each chunk as it is read. A delay range never reorders bytes, and connecting is not delayed.
 *   <li>All connections of a direction share its bandwidth, and a sender that exceeds it is slowed down.
 *   <li>Corruption flips one bit in a chunk of at most 1460 bytes. The application receives it, because the proxy sends
 *       the chunk with a valid checksum.
 * </ul>
 *
 * <p>The proxy serves at most 512 connections at a time, each with at most 512 KiB of buffers; further connections
 * wait. Nothing outlives this JVM.
 */
public final class ProxyNetwork implements FaultyNetwork {
    private static final int FIRST_ADVERTISED_PORT = 25_520;
    private static final int PORT_PAIRS = 8;
    private static final Map<FaultKind, String> UNSUPPORTED_REASONS = Map.of(
            FaultKind.LOSS,
            "the proxy forwards TCP streams, and bytes that it dropped would never be retransmitted",
            FaultKind.DUPLICATION,
            "the proxy forwards TCP streams, which deliver each byte once",
            FaultKind.REPLAY,
            "the proxy forwards TCP streams, which deliver each byte once",
            FaultKind.REORDERING,
            "the proxy forwards TCP streams, which deliver bytes in order");

    private final LoopbackBlock block;
    private final ProxyRoutingTable routingTable;
    private final ProxyLoop loop;
    private final Map<String, Attachment> attachments = new LinkedHashMap<>();

    private ProxyNetwork(LoopbackBlock block, ProxyRoutingTable routingTable, ProxyLoop loop) {
        this.block = block;
        this.routingTable = routingTable;
        this.loop = loop;
    }

    /**
     * Returns the reason why this machine does not support the network, phrased to follow "because", or empty if it
     * does.
     */
    public static Optional<String> unavailable() {
        return LoopbackBlock.unavailableReason();
    }

    /**
     * Opens a network without nodes.
     *
     * @param seed the seed for all random delays and corruption
     * @throws IOException if no block of loopback addresses is free or the proxy cannot start
     */
    public static ProxyNetwork open(long seed) throws IOException {
        LoopbackBlock block = LoopbackBlock.claimFirstFree();
        try {
            ProxyRoutingTable routingTable = new ProxyRoutingTable(seed);
            return new ProxyNetwork(block, routingTable, ProxyLoop.start(routingTable));
        } catch (IOException failure) {
            block.close();
            throw failure;
        }
    }

    @Override
    public NetworkMode mode() {
        return NetworkMode.PROXY;
    }

    @Override
    public Optional<String> cannot(FaultKind kind) {
        return Optional.ofNullable(UNSUPPORTED_REASONS.get(kind));
    }

    @Override
    public synchronized Attachment attach(String name) throws IOException {
        Attachment existing = attachments.get(name);
        if (existing == null) {
            existing = listenOnFreePort(name, block.allocateAddress());
            attachments.put(name, existing);
        }
        return existing;
    }

    private Attachment listenOnFreePort(String name, InetAddress address) throws IOException {
        IOException lastFailure = new IOException("no port was tried");
        for (int pair = 0; pair < PORT_PAIRS; pair++) {
            int port = FIRST_ADVERTISED_PORT + 2 * pair;
            ProxyRoutingTable.NodeAddresses addresses = new ProxyRoutingTable.NodeAddresses(
                    name, new InetSocketAddress(address, port), new InetSocketAddress(address, port + 1));
            try {
                requireFree(addresses.bound());
                loop.listen(addresses);
                loop.callOnProxyThread(() -> {
                    routingTable.addNode(addresses);
                    return addresses;
                });
                String host = address.getHostAddress();
                return new Attachment(host, port, host, port + 1, List.of());
            } catch (IOException bindFailure) {
                lastFailure = bindFailure;
            }
        }
        throw new IOException("No free port for " + name + " at " + address.getHostAddress(), lastFailure);
    }

    private static void requireFree(InetSocketAddress address) throws IOException {
        try (ServerSocket probe = new ServerSocket()) {
            probe.bind(address, 1);
        }
    }

    @Override
    public synchronized void set(Direction direction, LinkState state) {
        requireAttached(direction);
        requireSupported(state.faults());
        if (state.passage() == LinkState.Passage.REJECT) {
            throw new UnsupportedOperationException(
                    "Mode PROXY does not support a rejecting firewall, because the proxy "
                            + "must accept a connection to identify its sender");
        }
        loop.callOnProxyThread(() -> {
            routingTable.setState(direction, state, System.nanoTime());
            return state;
        });
    }

    private static void requireSupported(LinkFaults faults) {
        rejectIfRequested(faults.loss() > 0, FaultKind.LOSS);
        rejectIfRequested(faults.duplication() > 0, FaultKind.DUPLICATION);
        rejectIfRequested(faults.replay() > 0, FaultKind.REPLAY);
        rejectIfRequested(!faults.reordering().equals(Reordering.NONE), FaultKind.REORDERING);
    }

    private static void rejectIfRequested(boolean isRequested, FaultKind kind) {
        if (isRequested) {
            throw new UnsupportedOperationException(
                    "Mode PROXY does not support " + kind.word() + ", because " + UNSUPPORTED_REASONS.get(kind));
        }
    }

    @Override
    public synchronized void reset(String first, String second) {
        Direction forward = new Direction(first, second);
        requireAttached(forward);
        loop.callOnProxyThread(() -> {
            loop.resetConnections(
                    routingTable.getOrCreateLink(forward), routingTable.getOrCreateLink(forward.reversed()));
            return forward;
        });
    }

    @Override
    public synchronized int silenceConnections(Direction direction, IntPredicate sourcePorts) {
        requireAttached(direction);
        return loop.callOnProxyThread(
                () -> loop.silenceConnections(routingTable.getOrCreateLink(direction), sourcePorts));
    }

    private void requireAttached(Direction direction) {
        for (String name : List.of(direction.from(), direction.to())) {
            if (!attachments.containsKey(name)) {
                throw new IllegalArgumentException(
                        "name must be one of " + attachments.keySet() + ", was " + name + " in " + direction);
            }
        }
    }

    /** Lists the nodes' addresses, the state and traffic of each direction, and every open connection. */
    @Override
    public synchronized String describe() {
        StringBuilder text = new StringBuilder("proxy on " + block);
        attachments.forEach((name, attachment) -> text.append('\n')
                .append(name)
                .append(" at ")
                .append(attachment.address())
                .append(" -> ")
                .append(attachment.bindPort()));
        return text + "\n" + loop.callOnProxyThread(() -> routingTable.describe() + "\n" + loop.describe());
    }

    /** Resets all connections and stops listening. */
    @Override
    public synchronized void close() {
        loop.close();
        block.close();
    }
}
