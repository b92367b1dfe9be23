package dev.muster.simulation.downing;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;

/**
 * Assigns an index to every node that can exist in a simulation, so that a set of nodes fits into a bit mask. A restart
 * creates a new node. The first nodes at all addresses come first, in address order, followed by the second nodes, and
 * so on. The index therefore also determines the address.
 */
public final class NodeTable {
    private static final int PORT = 7_355;

    final int addressCount;
    public final int nodeCount;
    private final List<NodeId> nodes = new ArrayList<>();

    public NodeTable(int addressCount, int maxStartsPerAddress) {
        this(addressCount, maxStartsPerAddress, AddressFaults.NO_CLONE);
    }

    /** If there is a {@code clonedAddress}, the nodes on the last host advertise it instead of their own. */
    NodeTable(int addressCount, int maxStartsPerAddress, int clonedAddress) {
        if (addressCount < 1 || addressCount * maxStartsPerAddress > BitMasks.CAPACITY) {
            throw new IllegalArgumentException("the number of nodes must be between 1 and 64, was " + addressCount
                    + " addresses times " + maxStartsPerAddress + " starts");
        }
        this.addressCount = addressCount;
        this.nodeCount = addressCount * maxStartsPerAddress;
        for (int nodeIndex = 0; nodeIndex < nodeCount; nodeIndex++) {
            int address = nodeIndex % addressCount;
            boolean isClone = clonedAddress != AddressFaults.NO_CLONE && address == addressCount - 1;
            nodes.add(new NodeId(hostName(isClone ? clonedAddress : address), PORT, nodeIndex + 1L));
        }
    }

    /** Returns the host name for an address number. The names sort in the same order as the numbers. */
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

    /** Returns the bit mask of all nodes that share the address of the given node, including that node. */
    long nodesAtSameAddress(int nodeIndex) {
        long sameAddress = 0;
        for (int other = 0; other < nodeCount; other++) {
            sameAddress |= nodeId(other).host().equals(nodeId(nodeIndex).host()) ? BitMasks.of(other) : 0;
        }
        return sameAddress;
    }
}
