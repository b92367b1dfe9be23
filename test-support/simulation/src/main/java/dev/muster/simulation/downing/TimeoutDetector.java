package dev.muster.simulation.downing;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * A timeout-based failure detector that is cheaper to simulate than SWIM. A node counts as alive if this node has
 * recently received a message from it, or from another node that has. If a node has restarted, only its newest known
 * process gets a status.
 */
final class TimeoutDetector implements SimulatedFailureDetector {
    private static final long NEVER = Long.MIN_VALUE / 2;

    private final NodeTable nodeTable;
    private final int self;
    private final long timeoutNanos;
    private final LongSupplier clock;
    private final long[] lastDirectNanos;
    private final long[] lastIndirectNanos;

    /**
     * Creates a detector that reports a node as unreachable after {@code timeoutNanos} without a message. For a member
     * that has never sent one, the timeout starts when it is first seen as a member.
     */
    TimeoutDetector(NodeTable nodeTable, int self, long timeoutNanos, LongSupplier clock) {
        this.nodeTable = nodeTable;
        this.self = self;
        this.timeoutNanos = timeoutNanos;
        this.clock = clock;
        this.lastDirectNanos = new long[nodeTable.nodeCount];
        this.lastIndirectNanos = new long[nodeTable.nodeCount];
        Arrays.fill(lastDirectNanos, NEVER);
        Arrays.fill(lastIndirectNanos, NEVER);
    }

    @Override
    public void recordSenderIfTracked(int nodeIndex, long heardBySender) {
        long nowNanos = clock.getAsLong();
        lastDirectNanos[nodeIndex] = nowNanos;
        BitMasks.forEach(heardBySender, other -> lastIndirectNanos[other] = nowNanos);
    }

    @Override
    public void receive(SimulatedFrame frame) {
        throw new AssertionError("unexpected frame " + frame);
    }

    @Override
    public long recentSendersMaskOrZeroIfUntracked() {
        return nodesSeenWithinTimeout(lastDirectNanos);
    }

    private long nodesSeenWithinTimeout(long[] lastNanos) {
        long nowNanos = clock.getAsLong();
        long recent = BitMasks.of(self);
        for (int nodeIndex = 0; nodeIndex < nodeTable.nodeCount; nodeIndex++) {
            recent |= nowNanos - lastNanos[nodeIndex] < timeoutNanos ? BitMasks.of(nodeIndex) : 0;
        }
        return recent;
    }

    @Override
    public long findUnreachable(long members) {
        for (int nodeIndex = 0; nodeIndex < nodeTable.nodeCount; nodeIndex++) {
            boolean isNew = BitMasks.contains(members, nodeIndex) && lastDirectNanos[nodeIndex] == NEVER;
            lastDirectNanos[nodeIndex] = isNew ? clock.getAsLong() : lastDirectNanos[nodeIndex];
        }
        return members & ~recentSendersMaskOrZeroIfUntracked();
    }

    @Override
    public SortedMap<NodeId, Status> statuses() {
        SortedMap<NodeId, Status> statuses = new TreeMap<>();
        long alive = recentSendersMaskOrZeroIfUntracked() | nodesSeenWithinTimeout(lastIndirectNanos);
        for (int address = 0; address < nodeTable.addressCount; address++) {
            int newest = newestKnownNodeAt(address);
            if (newest >= 0) {
                if (address == nodeTable.addressCount - 1 && BitMasks.contains(alive, newest)) {
                    // A clone displaces the node whose address it has.
                    statuses.keySet()
                            .removeIf(other ->
                                    other.host().equals(nodeTable.nodeId(newest).host()));
                }
                statuses.put(
                        nodeTable.nodeId(newest), BitMasks.contains(alive, newest) ? Status.ALIVE : Status.UNREACHABLE);
            }
        }
        return statuses;
    }

    @Override
    public long statusChangeToken() {
        long known = 0;
        for (int nodeIndex = 0; nodeIndex < nodeTable.nodeCount; nodeIndex++) {
            known |= lastDirectNanos[nodeIndex] != NEVER || lastIndirectNanos[nodeIndex] != NEVER
                    ? BitMasks.of(nodeIndex)
                    : 0;
        }
        return 31 * known + (recentSendersMaskOrZeroIfUntracked() | nodesSeenWithinTimeout(lastIndirectNanos));
    }

    private int newestKnownNodeAt(int address) {
        int newest = -1;
        for (int nodeIndex = address; nodeIndex < nodeTable.nodeCount; nodeIndex += nodeTable.addressCount) {
            newest = nodeIndex == self || lastDirectNanos[nodeIndex] != NEVER || lastIndirectNanos[nodeIndex] != NEVER
                    ? nodeIndex
                    : newest;
        }
        return newest;
    }

    @Override
    public Isolation localIsolationStatus() {
        return recentSendersMaskOrZeroIfUntracked() == BitMasks.of(self) ? Isolation.ISOLATED : Isolation.CONNECTED;
    }
}
