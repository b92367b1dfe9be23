package dev.muster.testkit.network;

import dev.muster.faults.Attachment;
import dev.muster.faults.NetworkMode;
import dev.muster.faults.link.FaultyNetwork;
import dev.muster.testkit.filter.FilterNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Assigns each node of a cluster its address, either on plain loopback or in a fault-injecting network. Thread safe.
 */
public final class NodeAttachments {
    private final @Nullable FaultyNetwork network;
    private final LoopbackPorts ports = new LoopbackPorts();
    private final TreeMap<String, Attachment> byNode = new TreeMap<>();

    /** Attaches nodes to {@code network}, or to plain loopback if it is null. */
    public NodeAttachments(@Nullable FaultyNetwork network) {
        this.network = network;
    }

    /** Returns the node's attachment, which is created on the first call and never changes. */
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

    /** Returns the sorted names of all attached nodes. */
    public synchronized List<String> nodeNames() {
        return List.copyOf(byNode.keySet());
    }

    /** Returns the JVM options that make a node use its attachment. */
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
        // The network's rules identify the sender by its source address.
        flags.add("-Dpekko.remote.artery.advanced.tcp.outbound-client-hostname=" + attachment.host());
        if (network.mode() == NetworkMode.NAMESPACES) {
            // Namespace addresses are not loopback, but they are unreachable from other machines.
            flags.add("-Dmuster.insecure=true");
        }
        return flags;
    }

    /** Notifies the network that the node has started or resumed. */
    public void onNodeCallable(String node) {
        if (network instanceof FilterNetwork filter) {
            filter.onNodeStarted(node);
        }
    }

    /** Notifies the network that the node has exited or is about to be paused. */
    public void onNodeNotCallable(String node) {
        if (network instanceof FilterNetwork filter) {
            filter.onNodeStopped(node);
        }
    }
}
