package dev.muster.membership.exit;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.Picture;
import java.util.Collection;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Tracks signs that a member's process may have exited: a closed or refused connection, or another node at its address.
 * A firewall, a proxy or a cloned machine gives the same signs, so a hint never shortens a lease. It only saves the
 * wait for the failure detector, once the member has stopped renewing for a whole lease period. Not thread safe.
 */
public final class ExitHints {
    private final DowningSettings settings;
    private final SortedMap<NodeId, Long> lastHintNanos = new TreeMap<>();
    private final SortedMap<NodeId, Long> lastRenewalNanos = new TreeMap<>();
    private final SortedSet<NodeId> seenBySwim = new TreeSet<>();

    public ExitHints(DowningSettings settings) {
        this.settings = settings;
    }

    /** Ignores the hint unless leases are enforced, because the member must then have time to detect the partition. */
    public void add(long nowNanos, NodeId node) {
        if (settings.isLeaseEnforced()) {
            lastHintNanos.put(node, nowNanos);
            lastRenewalNanos.putIfAbsent(node, nowNanos);
        }
    }

    /**
     * Adds a hint for each member whose address another node has taken. SWIM must have listed the member earlier.
     * Otherwise the member may be the newer of the two, because Pekko can report a new member before SWIM does.
     */
    public void onViewChanged(long nowNanos, Picture picture) {
        seenBySwim.addAll(picture.statuses().keySet());
        seenBySwim.stream().filter(picture::isAnotherThere).forEach(node -> add(nowNanos, node));
    }

    /** Discards the hint about {@code node}, unless it is so recent that it may have overtaken the last renewal. */
    public void onRenewalReceived(long nowNanos, NodeId node) {
        lastRenewalNanos.put(node, nowNanos);
        Long hintNanos = lastHintNanos.get(node);
        if (hintNanos != null
                && nowNanos - hintNanos >= settings.renewInterval().toNanos()) {
            lastHintNanos.remove(node);
        }
    }

    /**
     * Returns the members that have a hint against them and have sent no renewal for a lease period, or for
     * {@code stable-after} if that is longer.
     */
    public SortedSet<NodeId> findPresumedDead(long nowNanos) {
        long periodNanos =
                Math.max(settings.lease().toNanos(), settings.stableAfter().toNanos());
        SortedSet<NodeId> nodes = new TreeSet<>(lastHintNanos.keySet());
        nodes.removeIf(node -> !isSilentFor(nowNanos, node, periodNanos));
        return nodes;
    }

    /**
     * Returns whether this node has missed enough renewals of {@code node} to agree with a claimant that presumes it
     * dead. The period is shorter than the claimant's, so that the first vote on the claim already accepts it.
     */
    public boolean isSilent(long nowNanos, NodeId node) {
        return settings.isLeaseEnforced()
                && isSilentFor(nowNanos, node, settings.lease().toNanos() / 2);
    }

    private boolean isSilentFor(long nowNanos, NodeId node, long periodNanos) {
        Long renewalNanos = lastRenewalNanos.get(node);
        return renewalNanos == null || nowNanos - renewalNanos >= periodNanos;
    }

    public void retainMembers(Collection<NodeId> members) {
        seenBySwim.retainAll(members);
        lastHintNanos.keySet().retainAll(members);
        lastRenewalNanos.keySet().retainAll(members);
    }
}
