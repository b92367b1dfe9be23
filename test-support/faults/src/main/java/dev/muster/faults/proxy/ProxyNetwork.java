package dev.muster.faults.proxy;

import dev.muster.faults.Attachment;
import dev.muster.faults.Direction;
import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultyNetwork;
import dev.muster.faults.LinkFaults;
import dev.muster.faults.LinkState;
import dev.muster.faults.NetworkMode;
import dev.muster.faults.Reordering;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A network in which each node is known by a loopback address of its own, where a proxy in this JVM listens; the node itself
 * listens at the same address on another port. The proxy knows by the source address of a connection which node opened it,
 * so the connections of a node must leave from its own address. Those from elsewhere pass without faults. Needs no
 * privilege. Thread safe.
 *
 * <p>The faults are those of streams. What a direction holds or loses is content; the proxy answers for both ends, so:
 *
 * <ul>
 *   <li>A cut holds the bytes of its direction, up to 256 KiB of a connection, and the end of a stream or a reset behind
 *       them; then the sender's window fills. After the heal they go on in order: nothing is lost, as TCP would have sent
 *       it again.
 *   <li>To connect along a cut succeeds, where without a proxy it would take until it timed out: the opener meets a black
 *       hole only once it is connected. The node learns of it after the heal, unless the opener has given up. Against a cut
 *       of one direction connections come about, and carry what the opener sends.
 *   <li>To connect to a node that does not listen succeeds, too, and is reset at once, where it would be refused.
 *   <li>A delay is that of chunks as they are read; jitter stretches but never reorders. To connect takes none.
 *   <li>Bandwidth is shared by all connections of a direction; who sends more than it carries is slowed down.
 *   <li>Corruption flips one bit in a chunk of at most 1460 bytes, which reaches the application: the checksum of the
 *       packet is right again behind the proxy.
 * </ul>
 *
 * <p>There are at most 512 connections at a time, of at most 512 KiB each; further ones wait. All of it ends with this JVM.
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

    /** Why there is no such network on this machine, as a clause after "because"; empty if there is. */
    public static Optional<String> unavailable() {
        return LoopbackBlock.unavailableReason();
    }

    /**
     * A new one, without nodes.
     *
     * @param seed of all chance in it
     * @throws IOException if the machine refuses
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

    private void requireAttached(Direction direction) {
        for (String name : List.of(direction.from(), direction.to())) {
            if (!attachments.containsKey(name)) {
                throw new IllegalArgumentException(
                        "name must be one of " + attachments.keySet() + ", was " + name + " in " + direction);
            }
        }
    }

    /** The addresses of the nodes, what holds for each direction and has passed, and every connection. */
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
