package dev.muster.testkit.network;

import dev.muster.faults.Attachment;
import dev.muster.faults.FaultyNetwork;
import dev.muster.faults.NetworkMode;
import dev.muster.testkit.filter.FilterNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Where the nodes of a cluster live: on plain loopback, or in a network with faults. Thread safe. */
public final class NodeAttachments {
    private final @Nullable FaultyNetwork network;
    private final LoopbackPorts ports = new LoopbackPorts();
    private final TreeMap<String, Attachment> byNode = new TreeMap<>();

    /** Places in {@code network}, or, without one, on plain loopback. */
    public NodeAttachments(@Nullable FaultyNetwork network) {
        this.network = network;
    }

    /** The node's place, the same whenever it is asked for. */
    public synchronized Attachment getOrAttach(String node) {
        Attachment existing = byNode.get(node);
        if (existing != null) {
            return existing;
        }
        Attachment created = network == null ? attachToLoopback() : attach(network, node);
        byNode.put(node, created);
        return created;
    }

    private Attachment attachToLoopback() {
        int port = ports.next();
        return new Attachment(LoopbackPorts.HOST, port, LoopbackPorts.HOST, port, List.of());
    }

    private static Attachment attach(FaultyNetwork network, String node) {
        try {
            return network.attach(node);
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to attach " + node + " to the network", failure);
        }
    }

    /** The names of all nodes that have a place, in order. */
    public synchronized List<String> nodeNames() {
        return List.copyOf(byNode.keySet());
    }

    /** What a node must be told to live at its place; the flags of one JVM. */
    public List<String> jvmFlags(String node) {
        if (network == null) {
            return List.of();
        }
        List<String> flags = new ArrayList<>();
        if (network instanceof FilterNetwork filter) {
            filter.configOverrides(node).forEach((key, value) -> flags.add("-D" + key + "=" + value));
            return flags;
        }
        Attachment attachment = getOrAttach(node);
        flags.add("-Dmuster.bind-host=" + attachment.bindHost());
        flags.add("-Dmuster.bind-port=" + attachment.bindPort());
        // rules tell by the source address who sends
        flags.add("-Dpekko.remote.artery.advanced.tcp.outbound-client-hostname=" + attachment.host());
        if (network.mode() == NetworkMode.NAMESPACES) {
            // its addresses are not loopback, but lead nowhere else
            flags.add("-Dmuster.insecure=true");
        }
        return flags;
    }

    /** The node can be called from now on. */
    public void onNodeCallable(String node) {
        if (network instanceof FilterNetwork filter) {
            filter.onNodeStarted(node);
        }
    }

    /** The node cannot be called any more, since it has ended or is to be paused. */
    public void onNodeNotCallable(String node) {
        if (network instanceof FilterNetwork filter) {
            filter.onNodeStopped(node);
        }
    }
}
