package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The updates to be passed on as gossip: first those sent least often, among these accusations and endings before
 * births, and then the newest (SWIM section 4.1). A newer fact about a node replaces the older. Work is in proportion
 * to what is sent. Not thread safe.
 */
final class GossipQueue {
    /** The most facts in one packet. */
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

    /** Queues {@code memberState}, to be sent from the start; what was queued about the same node is dropped. */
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

    /** How many places are taken: those of current facts and those of replaced ones that were not met yet. */
    int entryCount() {
        return entryCount;
    }

    /** Starts all counts again: what the rule {@link SwimRule#KEEP_TRANSMIT_COUNTS} forbids. */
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
     * Takes what fits and counts it as sent once more; a fact that was sent {@code retransmitLimit} times is dropped.
     *
     * @param budgetBytes how many bytes the facts may take together
     * @param packet what the packet carries already, and does not take again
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
