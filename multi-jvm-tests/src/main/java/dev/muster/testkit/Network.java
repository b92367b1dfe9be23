package dev.muster.testkit;

import dev.muster.faults.Attachment;
import dev.muster.faults.ConnectionType;
import dev.muster.faults.Effect;
import dev.muster.faults.FaultKind;
import dev.muster.faults.Links;
import dev.muster.faults.NetworkMode;
import dev.muster.faults.link.FaultyNetwork;
import dev.muster.membership.marker.Internal;
import dev.muster.testkit.network.DeclaredFaults;
import dev.muster.testkit.network.NetworkChoice;
import dev.muster.testkit.network.NodeAttachments;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Injects faults into the network between the nodes of a {@link Cluster}. Obtain it from {@link Cluster#network}:
 *
 * <pre>{@code
 * try (FaultInForce partition = cluster.network().isolate(cluster.node("n3"))) {
 *     // n3 cannot reach the other nodes here
 * }
 * }</pre>
 *
 * <p>A fault is in effect when the method that starts it returns, lasts until it is healed, and may overlap with other
 * faults. The test controls nodes over a separate channel, so it can still call a partitioned node.
 *
 * <p>Each method requires its {@link FaultKind} to be declared in {@link ClusterTest#faults}, because the declaration
 * determines the network mode. Otherwise it throws {@link IllegalStateException}. This class is thread safe.
 */
public final class Network {
    private final FaultyNetwork network;
    private final NodeAttachments attachments;
    private final ClusterFaults faults;

    Network(FaultyNetwork network, NodeAttachments attachments, ClusterFaults faults) {
        this.network = network;
        this.attachments = attachments;
        this.faults = faults;
    }

    /** Returns the mechanism that this network uses to produce faults. */
    public NetworkMode mode() {
        return network.mode();
    }

    /**
     * Adds a host to the network, unless it exists, so that the effects given to {@link #begin} can name it. The host
     * is either a node that has not started yet or a place for another process, such as a database server. Start such a
     * process with the attachment's command prefix.
     */
    public Attachment attach(String name) {
        Attachment attachment = attachments.getOrAttach(name);
        faults.applyToNetwork();
        return attachment;
    }

    /**
     * Silently drops all traffic between two sides, in both directions. Nodes on neither side still reach both.
     * Requires {@code FaultKind.PARTITION}.
     */
    public FaultInForce partition(Collection<ClusterNode> left, Collection<ClusterNode> right) {
        return begin(new Effect.Partition(namesOf(left), namesOf(right)));
    }

    /** Partitions {@code node} from all other nodes, in both directions. Requires {@code FaultKind.PARTITION}. */
    public FaultInForce isolate(ClusterNode node) {
        return begin(new Effect.Partition(List.of(node.name()), otherNodeNames(node)));
    }

    /**
     * Puts a rejecting firewall between two sides, in both directions. New connections are refused as if the process on
     * the other side had exited, and existing ones are reset when they are next used. Nodes on neither side still reach
     * both. Requires {@code FaultKind.PARTITION}.
     *
     * @throws UnsupportedOperationException unless the network mode is {@code NAMESPACES} or {@code NFTABLES}
     */
    public FaultInForce reject(Collection<ClusterNode> left, Collection<ClusterNode> right) {
        return begin(new Effect.Reject(namesOf(left), namesOf(right)));
    }

    /** Like {@link #reject(Collection, Collection)}, between {@code node} and all other nodes. */
    public FaultInForce reject(ClusterNode node) {
        return begin(new Effect.Reject(List.of(node.name()), otherNodeNames(node)));
    }

    /**
     * Drops all traffic from {@code from} to {@code to}, leaving the opposite direction intact. Requires
     * {@code FaultKind.CUT}.
     */
    public FaultInForce cut(ClusterNode from, ClusterNode to) {
        return cut(List.of(from), List.of(to));
    }

    /** Like {@link #cut(ClusterNode, ClusterNode)}, from each node in {@code from} to each node in {@code to}. */
    public FaultInForce cut(Collection<ClusterNode> from, Collection<ClusterNode> to) {
        return begin(new Effect.OneWay(new Links(namesOf(from), namesOf(to))));
    }

    /**
     * Partitions two sides from each other in both directions, while {@code via} stays connected to both. Requires
     * {@code FaultKind.BRIDGE}.
     */
    public FaultInForce bridge(Collection<ClusterNode> left, ClusterNode via, Collection<ClusterNode> right) {
        return begin(new Effect.Bridge(namesOf(left), via.name(), namesOf(right)));
    }

    /**
     * Arranges the nodes in a ring, so that each reaches only its predecessor and successor in the list. The last node
     * precedes the first. Requires {@code FaultKind.RING}.
     */
    public FaultInForce ring(List<ClusterNode> nodes) {
        return begin(new Effect.Ring(namesOf(nodes)));
    }

    /** Selects all links, including those of nodes that are added later. */
    public NetworkLinks all() {
        return new NetworkLinks(this, Links.ALL);
    }

    /** Selects the link between two nodes, in both directions. */
    public NetworkLinks link(ClusterNode first, ClusterNode second) {
        List<String> both = List.of(first.name(), second.name());
        return new NetworkLinks(this, new Links(both, both));
    }

    /** Selects one direction of the link between two nodes. */
    public NetworkLinks oneWay(ClusterNode from, ClusterNode to) {
        return new NetworkLinks(this, Links.of(from.name(), to.name()));
    }

    /** Selects the links from {@code node} to all other nodes that currently exist. */
    public NetworkLinks from(ClusterNode node) {
        return new NetworkLinks(this, new Links(List.of(node.name()), otherNodeNames(node)));
    }

    /** Selects the links to {@code node} from all other nodes that currently exist. */
    public NetworkLinks to(ClusterNode node) {
        return new NetworkLinks(this, new Links(otherNodeNames(node), List.of(node.name())));
    }

    /**
     * Starts any lasting network fault that a fault plan can contain.
     *
     * @throws IllegalArgumentException if the effect is not a network fault, is instantaneous, or names an unknown node
     */
    public FaultInForce begin(Effect effect) {
        if (!DeclaredFaults.isNetworkFault(effect.kind()) || effect.kind().isInstant()) {
            throw new IllegalArgumentException("effect must be a lasting network fault, was " + effect);
        }
        return faults.begin(effect);
    }

    /**
     * Resets the TCP connections between two nodes. Both ends see the reset and may reconnect immediately. Requires
     * {@code FaultKind.RESET}.
     */
    public void reset(ClusterNode first, ClusterNode second) {
        faults.reset(new Effect.Reset(Links.of(first.name(), second.name())));
    }

    /**
     * Makes an established connection die silently, as when a firewall forgets it: both of its directions deliver
     * nothing more, and neither end sees a reset. Other connections and new ones work. The connection never recovers,
     * even after {@link #heal}, so the nodes have to replace it. Requires {@code FaultKind.DEAD_CONNECTION}.
     *
     * @param from the node that opened the connection and sends its messages on it
     * @param type which connections die. The kit asks {@code from} for their ports, so if that node is paused, all its
     *     connections to {@code to} die
     * @return the number of connections that died, which is 0 if none of that type was established
     */
    public int deadConnection(ClusterNode from, ClusterNode to, ConnectionType type) {
        return faults.silence(new Effect.DeadConnection(type, Links.of(from.name(), to.name())));
    }

    /**
     * Takes down a proxy that carries all connections of {@code node}, such as a sidecar. The connections from and to
     * the node are reset, and new ones are refused until the fault is healed. This includes the connections to hosts
     * that were added with {@link #attach}. Requires {@code FaultKind.PROXY_RESTART}.
     */
    public FaultInForce proxyRestart(ClusterNode node) {
        return begin(new Effect.ProxyRestart(node.name()));
    }

    /** Ends all network faults. */
    public void heal() {
        inForce().forEach(FaultInForce::heal);
    }

    /** Returns the active network faults in the order in which they began. */
    public List<FaultInForce> inForce() {
        return faults.activeHandles().stream()
                .filter(fault -> DeclaredFaults.isNetworkFault(fault.effect().kind()))
                .toList();
    }

    /** Returns a human-readable description of the active rules and their counters. */
    @Internal
    public String describe() {
        return network.describe();
    }

    private List<String> otherNodeNames(ClusterNode node) {
        List<String> others = new ArrayList<>(faults.nodeNames());
        others.remove(node.name());
        return others;
    }

    private static List<String> namesOf(Collection<ClusterNode> nodes) {
        return nodes.stream().map(ClusterNode::name).toList();
    }

    @Override
    public String toString() {
        return NetworkChoice.describe(mode());
    }
}
