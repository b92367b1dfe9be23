package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.load.NodeEndpoint;
import dev.muster.faults.Attachment;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.LinkState;
import dev.muster.faults.nftables.NftablesNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;

/**
 * Assigns addresses to the nodes of a cluster and partitions them with nftables. If nftables is unavailable, nodes use
 * free loopback ports and cannot be partitioned.
 */
final class FailoverNetwork implements AutoCloseable {
    private final Optional<NftablesNetwork> network;
    private int nodeCount;

    private FailoverNetwork(Optional<NftablesNetwork> network) {
        this.network = network;
    }

    static FailoverNetwork open() throws IOException {
        return new FailoverNetwork(
                NftablesNetwork.unavailable().isEmpty() ? Optional.of(NftablesNetwork.open()) : Optional.empty());
    }

    NodeEndpoint allocateEndpoint() {
        String name = nodeName(nodeCount++);
        return network.map(filtered -> attach(filtered, name)).orElseGet(NodeEndpoint::freeLoopback);
    }

    private static NodeEndpoint attach(NftablesNetwork network, String name) {
        try {
            Attachment attachment = network.attach(name);
            return new NodeEndpoint(attachment.host(), attachment.port());
        } catch (IOException e) {
            throw new UncheckedIOException("Failed to attach node [" + name + "] to the nftables network", e);
        }
    }

    /**
     * Drops all packets between this node and the others, in both directions. Does nothing if nftables is unavailable.
     */
    void isolate(int nodeIndex) {
        setLinksOf(nodeIndex, LinkState.CLEAR.cut());
    }

    /** Restores the links between this node and the others. */
    void heal(int nodeIndex) {
        setLinksOf(nodeIndex, LinkState.CLEAR);
    }

    private void setLinksOf(int nodeIndex, LinkState state) {
        for (int other = 0; other < nodeCount; other++) {
            if (other != nodeIndex) {
                Direction out = new Direction(nodeName(nodeIndex), nodeName(other));
                network.ifPresent(filtered -> {
                    filtered.set(out, state);
                    filtered.set(out.reversed(), state);
                });
            }
        }
    }

    private static String nodeName(int nodeIndex) {
        return "n" + nodeIndex;
    }

    @Override
    public void close() {
        network.ifPresent(NftablesNetwork::close);
    }
}
