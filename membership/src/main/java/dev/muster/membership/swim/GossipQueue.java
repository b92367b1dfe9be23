package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The queue of membership updates to piggyback on outgoing packets (SWIM section 4.1).
 *
 * <p>Updates with the fewest transmissions are sent first. Among those, new updates are sent newest first, and
 * retransmissions of any other status precede those of ALIVE. A new update about a node supersedes the queued one,
 * which is removed lazily, so the cost is proportional to the number of updates sent. Not thread safe.
 */
final class GossipQueue {
    static final int MAX_UPDATES_PER_PACKET = 32;

    private static final int STALE_ENTRY_ALLOWANCE = 64;

    private static final class GossipUpdate {
        final MemberState memberState;
        int transmitCount;

        GossipUpdate(MemberState memberState) {
            this.memberState = memberState;
        }

        boolean isUrgent() {
            return memberState.status() != Status.ALIVE;
        }
    }

    private final List<Deque<GossipUpdate>> queuesByTransmitCount = new ArrayList<>();
    private final Map<NodeId, GossipUpdate> latestByNode = new HashMap<>();
    private int entryCount;

    int size() {
        return latestByNode.size();
    }

    boolean isEmpty() {
        return latestByNode.isEmpty();
    }

    /** Queues an update with a transmit count of zero, superseding any queued update about the same node. */
    void add(MemberState memberState) {
        GossipUpdate update = new GossipUpdate(memberState);
        latestByNode.put(memberState.node(), update);
        queueFor(0).addFirst(update);
        entryCount++;
        if (entryCount > 2 * latestByNode.size() + STALE_ENTRY_ALLOWANCE) {
            queuesByTransmitCount.forEach(queue -> queue.removeIf(entry -> !isLatest(entry)));
            entryCount = latestByNode.size();
        }
    }

    /** Returns the number of queue entries, including superseded ones that have not been removed yet. */
    int entryCount() {
        return entryCount;
    }

    /**
     * Resets all transmit counts to zero. Used only by simulations that disable {@link SwimRule#KEEP_TRANSMIT_COUNTS}.
     */
    void resetTransmitCounts() {
        List<GossipUpdate> all = new ArrayList<>();
        queuesByTransmitCount.forEach(queue -> {
            queue.stream().filter(this::isLatest).forEach(all::add);
            queue.clear();
        });
        all.forEach(update -> update.transmitCount = 0);
        queueFor(0).addAll(all);
        entryCount = all.size();
    }

    /**
     * Appends the highest-priority updates that fit and increments their transmit counts. An update leaves the queue
     * after {@code retransmitLimit} transmissions.
     *
     * @param budgetBytes the maximum total encoded size of the appended updates
     * @param packet the packet's updates; those that it already contains are not added again
     */
    void fillPacket(int budgetBytes, int retransmitLimit, List<MemberState> packet) {
        List<GossipUpdate> selected = new ArrayList<>();
        int remainingBytes = budgetBytes;
        for (int transmitCount = 0;
                transmitCount < queuesByTransmitCount.size() && selected.size() < MAX_UPDATES_PER_PACKET;
                transmitCount++) {
            remainingBytes =
                    selectFromQueue(queuesByTransmitCount.get(transmitCount), remainingBytes, selected, packet);
        }
        for (int index = selected.size() - 1; index >= 0; index--) {
            requeue(selected.get(index), retransmitLimit);
        }
        selected.forEach(update -> packet.add(update.memberState));
    }

    private int selectFromQueue(
            Deque<GossipUpdate> queue,
            int budgetBytes,
            List<GossipUpdate> selected,
            List<MemberState> alreadyInPacket) {
        int remainingBytes = budgetBytes;
        List<GossipUpdate> skipped = new ArrayList<>();
        while (!queue.isEmpty()
                && selected.size() < MAX_UPDATES_PER_PACKET
                && skipped.size() < MAX_UPDATES_PER_PACKET) {
            GossipUpdate update = queue.removeFirst();
            if (!isLatest(update)) {
                entryCount--;
                continue;
            }
            int size = PacketCodec.maxEncodedSize(update.memberState);
            if (size <= remainingBytes && !alreadyInPacket.contains(update.memberState)) {
                remainingBytes -= size;
                selected.add(update);
            } else {
                skipped.add(update);
            }
        }
        for (int index = skipped.size() - 1; index >= 0; index--) {
            queue.addFirst(skipped.get(index));
        }
        return remainingBytes;
    }

    private void requeue(GossipUpdate update, int retransmitLimit) {
        update.transmitCount++;
        if (update.transmitCount >= retransmitLimit) {
            latestByNode.remove(update.memberState.node(), update);
            entryCount--;
        } else if (update.isUrgent()) {
            queueFor(update.transmitCount).addFirst(update);
        } else {
            queueFor(update.transmitCount).addLast(update);
        }
    }

    private boolean isLatest(GossipUpdate update) {
        return latestByNode.get(update.memberState.node()) == update;
    }

    private Deque<GossipUpdate> queueFor(int transmitCount) {
        while (queuesByTransmitCount.size() <= transmitCount) {
            queuesByTransmitCount.add(new ArrayDeque<>());
        }
        return queuesByTransmitCount.get(transmitCount);
    }
}
