package dev.muster.membership.resolver;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.record.RecordedVoters;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds the voters that have long had no lease while this node had one. Such a member is slower than the others. It is
 * still reachable and keeps running, but its shards serve nothing until it is downed. Not thread safe.
 */
final class LeaselessMembers {
    private static final int MAX_LEASE_PERIODS = 10;

    private final long maxWaitNanos;
    private final SortedMap<NodeId, Long> sinceNanos = new TreeMap<>();
    private Set<NodeId> advertised = Set.of();

    LeaselessMembers(long leaseNanos) {
        this.maxWaitNanos = MAX_LEASE_PERIODS * leaseNanos;
    }

    /** Replaces the set of other nodes that advertise that they have no lease. */
    void setAdvertised(Set<NodeId> nodes) {
        advertised = nodes;
    }

    /** Returns the members to down. One that is not in the cluster record yet is waiting for the store. */
    SortedSet<NodeId> findOverdue(long nowNanos, boolean hasLease, Census census, RecordedVoters voters) {
        SortedSet<NodeId> leaseless = new TreeSet<>(hasLease ? advertised : Set.of());
        leaseless.removeIf(node -> !voters.isEligible(node) || !census.certain().contains(node));
        sinceNanos.keySet().retainAll(leaseless);
        leaseless.removeIf(node -> nowNanos - sinceNanos.computeIfAbsent(node, first -> nowNanos) < maxWaitNanos);
        return leaseless;
    }
}
