package dev.muster.testkit.filter;

import dev.muster.faults.Attachment;
import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.FaultyNetwork;
import dev.muster.faults.link.LinkFaults;
import dev.muster.faults.link.LinkState;
import dev.muster.runtime.Node;
import dev.muster.testkit.pekko.ArteryFilter;
import dev.muster.testkit.process.RemoteAction;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntSupplier;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * A network in which the nodes themselves enforce cuts: the sender drops outbound messages and the receiver drops
 * inbound ones. It needs no privileges and adds no traffic, which makes it the fastest mode and the least realistic.
 * Thread safe.
 *
 * <p>A one-way cut drops every message in that direction on all three Artery streams: user messages, Pekko Cluster
 * messages, SWIM probes and formation frames. It differs from a packet-level cut in two ways:
 *
 * <ul>
 *   <li>Messages are lost instead of delayed. Only Pekko's system messages are redelivered after the cut heals.
 *   <li>Connections are still established, and the first handshake of a newly started node may pass, because the
 *       receiver cannot yet identify its origin. The handshake carries no message. Messages that wait for a blocked
 *       handshake are buffered, up to the size of Artery's queues, and delivered after the cut heals.
 * </ul>
 *
 * <p>{@link #set} calls only running nodes. A node that is not running receives its cuts at startup through
 * {@link #configOverrides}.
 */
public final class FilterNetwork implements FaultyNetwork {
    private static final String LOOPBACK = "127.0.0.1";
    private static final String UNSUPPORTED_REASON =
            "filters in the nodes see messages, not packets, and can only drop all of them";
    private static final Set<FaultKind> UNSUPPORTED_KINDS = EnumSet.of(
            FaultKind.LOSS,
            FaultKind.DUPLICATION,
            FaultKind.REPLAY,
            FaultKind.CORRUPTION,
            FaultKind.REORDERING,
            FaultKind.DELAY,
            FaultKind.BANDWIDTH,
            FaultKind.RESET,
            FaultKind.DEAD_CONNECTION,
            FaultKind.PROXY_RESTART);

    private final NodeCalls calls;
    private final IntSupplier ports;
    private final Map<String, Attachment> attachments = new LinkedHashMap<>();
    private final SortedSet<Direction> cuts = new TreeSet<>();
    private final SortedSet<String> running = new TreeSet<>();
    /** The nodes whose cuts are out of date. If an update fails, the next call retries it. */
    private final SortedSet<String> outdated = new TreeSet<>();

    /** Runs actions in the JVMs of nodes. Implementations must be thread safe. */
    @FunctionalInterface
    public interface NodeCalls {
        /** Runs {@code action} on the named node and waits for it to finish. Failures are thrown to the caller. */
        void runOnNode(String node, RemoteAction<Node> action);
    }

    /**
     * Creates a network without nodes.
     *
     * @param calls runs actions on running nodes
     * @param ports supplies a different free port on 127.0.0.1 each time
     */
    public FilterNetwork(NodeCalls calls, IntSupplier ports) {
        this.calls = calls;
        this.ports = ports;
    }

    @Override
    public NetworkMode mode() {
        return NetworkMode.FILTER;
    }

    @Override
    public Optional<String> cannot(FaultKind kind) {
        return UNSUPPORTED_KINDS.contains(kind) ? Optional.of(UNSUPPORTED_REASON) : Optional.empty();
    }

    @Override
    public synchronized Attachment attach(String name) {
        return attachments.computeIfAbsent(name, key -> {
            int port = ports.getAsInt();
            return new Attachment(LOOPBACK, port, LOOPBACK, port, List.of());
        });
    }

    /** Returns the system properties that a node needs at each start, which include the currently active cuts. */
    public synchronized Map<String, String> configOverrides(String name) {
        NodeCuts nodeCuts = NodeCuts.forNode(name, cuts, attachments);
        Map<String, String> overrides = new TreeMap<>();
        overrides.put(ArteryFilter.TEST_MODE, "on");
        putList(overrides, FilterExtension.OUTBOUND, nodeCuts.outbound());
        putList(overrides, FilterExtension.INBOUND, nodeCuts.inbound());
        return overrides;
    }

    /**
     * Encodes a list as numbered keys, which the configuration library reads as a list. An empty list produces no keys.
     */
    private static void putList(Map<String, String> overrides, String key, List<String> values) {
        for (int i = 0; i < values.size(); i++) {
            overrides.put(key + "." + i, values.get(i));
        }
    }

    /** Sends the current cuts to a node that has become callable, and includes it in future updates. */
    public synchronized void onNodeStarted(String name) {
        NodeCuts nodeCuts = NodeCuts.forNode(name, cuts, attachments);
        running.add(name);
        sendCuts(name, nodeCuts);
    }

    /** Stops sending updates to the node. */
    public synchronized void onNodeStopped(String name) {
        running.remove(name);
    }

    @Override
    public synchronized void set(Direction direction, LinkState state) {
        requireAttached(direction);
        if (state.isRejecting() || !state.faults().equals(LinkFaults.NONE)) {
            throw new UnsupportedOperationException(
                    "mode FILTER supports only silent cuts, because " + UNSUPPORTED_REASON);
        }
        boolean hasChanged = state.isCut() ? cuts.add(direction) : cuts.remove(direction);
        if (hasChanged) {
            outdated.add(direction.from());
            outdated.add(direction.to());
        }
        for (String name : List.of(direction.from(), direction.to())) {
            if (running.contains(name) && outdated.contains(name)) {
                sendCuts(name, NodeCuts.forNode(name, cuts, attachments));
            }
        }
    }

    private void sendCuts(String name, NodeCuts nodeCuts) {
        calls.runOnNode(name, node -> {
            if (Adapter.toClassic(node.system()) instanceof ExtendedActorSystem system) {
                ArteryFilter.applyCuts(system, nodeCuts.outbound(), nodeCuts.inbound());
            }
        });
        outdated.remove(name);
    }

    /** Always throws, because this mode cannot reset connections; see {@link #cannot}. */
    @Override
    public void reset(String first, String second) {
        throw new UnsupportedOperationException("mode FILTER cannot reset connections, because " + UNSUPPORTED_REASON);
    }

    private void requireAttached(Direction direction) {
        for (String name : List.of(direction.from(), direction.to())) {
            if (!attachments.containsKey(name)) {
                throw new IllegalArgumentException(
                        "name must be one of " + attachments.keySet() + ", was " + name + " in " + direction);
            }
        }
    }

    @Override
    public synchronized String describe() {
        List<String> lines = new ArrayList<>();
        lines.add("filter in the nodes, cut: " + (cuts.isEmpty() ? "nothing" : cuts));
        attachments.forEach((name, attachment) ->
                lines.add(name + " at " + attachment.address() + (running.contains(name) ? "" : ", not running")));
        return String.join("\n", lines);
    }

    /** Discards all cuts without updating the nodes, whose filters end with their JVMs. */
    @Override
    public synchronized void close() {
        cuts.clear();
        running.clear();
    }
}
