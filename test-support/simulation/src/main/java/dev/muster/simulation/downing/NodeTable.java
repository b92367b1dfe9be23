package dev.muster.simulation.downing;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;

/**
 * All runs that there may be, by number: those of the first life in the order of their addresses, then those of the second, and so
 * on. So the number says where a run lives.
 */
public final class NodeTable {
    private static final int PORT = 7_355;

    final int addressCount;
    public final int nodeCount;
    private final List<NodeId> nodes = new ArrayList<>();

    public NodeTable(int addressCount, int maxStartsPerAddress) {
        if (addressCount < 1 || addressCount * maxStartsPerAddress > BitMasks.CAPACITY) {
            throw new IllegalArgumentException("the number of nodes must be between 1 and 64, was " + addressCount
                    + " addresses times " + maxStartsPerAddress + " starts");
        }
        this.addressCount = addressCount;
        this.nodeCount = addressCount * maxStartsPerAddress;
        for (int nodeIndex = 0; nodeIndex < nodeCount; nodeIndex++) {
            nodes.add(new NodeId(hostName(nodeIndex % addressCount), PORT, nodeIndex + 1L));
        }
    }

    /** The names sort as the addresses do. */
    static String hostName(int address) {
        return address < 10 ? "n" + address : "o" + address;
    }

    public NodeId nodeId(int nodeIndex) {
        return nodes.get(nodeIndex);
    }

    public int indexOf(NodeId node) {
        return (int) node.uid() - 1;
    }

    int addressOf(int nodeIndex) {
        return nodeIndex % addressCount;
    }

    /** All runs at the address of {@code nodeIndex}, itself included. */
    long nodesAtSameAddress(int nodeIndex) {
        long sameAddress = 0;
        for (int other = nodeIndex % addressCount; other < nodeCount; other += addressCount) {
            sameAddress |= BitMasks.of(other);
        }
        return sameAddress;
    }
}
