package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Split;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Tracks which members have voted directly on this node's current standing and claims, which polls do not carry. The
 * others get a direct renewal, which is repeated at growing intervals. Not thread safe.
 */
final class Announcements {
    private static final int MAX_BACKOFF_INTERVALS = 6;

    private final long intervalNanos;
    private final SortedSet<NodeId> informed = new TreeSet<>();
    private final SortedMap<NodeId, Retry> retries = new TreeMap<>();

    /** The first renewal with the current contents, or 0 if it has not been sent. */
    private long firstNumber;

    private record Retry(long dueNanos, int intervals) {}

    Announcements(long intervalNanos) {
        this.intervalNanos = intervalNanos;
    }

    /** Requires a new vote from every member. */
    void restart() {
        informed.clear();
        retries.clear();
        firstNumber = 0;
    }

    void onGrant(NodeId voter, long renewalNumber) {
        if (firstNumber != 0 && renewalNumber >= firstNumber) {
            informed.add(voter);
            retries.remove(voter);
        }
    }

    /** Returns the members to which the given renewal must be sent. */
    SortedSet<NodeId> selectRecipients(long nowNanos, long renewalNumber, SortedSet<NodeId> members) {
        firstNumber = firstNumber == 0 ? renewalNumber : firstNumber;
        informed.retainAll(members);
        retries.keySet().retainAll(members);
        SortedSet<NodeId> recipients = new TreeSet<>();
        for (NodeId member : Split.without(members, informed)) {
            Retry retry = retries.get(member);
            if (retry == null || nowNanos - retry.dueNanos() >= 0) {
                int intervals = retry == null ? 2 : Math.min(2 * retry.intervals(), MAX_BACKOFF_INTERVALS);
                retries.put(member, new Retry(nowNanos + intervals * intervalNanos, intervals));
                recipients.add(member);
            }
        }
        return recipients;
    }
}
