package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * When this node asks for a lease, and whom. In a large cluster a routine renewal goes to a quorum and a margin, and to the rest
 * only if that falls short. To those who are spared it is a message that is lost or late, so no promise depends on it. Not thread safe.
 */
final class RenewalScheduler {
    /** Up to so many members, all are always asked. */
    private static final int MAX_SMALL_CLUSTER_SIZE = 32;
    /** One in so many members is asked beyond a majority. */
    private static final int MARGIN_DIVISOR = 20;

    private final NodeId self;
    private final LeaseHolder holder;
    private final Set<DowningRule> disabledRules;
    private final long leaseDurationNanos;
    private final long intervalNanos;
    /** The newest renewal, for those who have not been asked yet. */
    private final List<DowningOutput> deferredSends = new ArrayList<>();

    private long nextRenewalNanos;
    private boolean isUrgent;

    RenewalScheduler(
            NodeId self, DowningSettings settings, LeaseHolder holder, Set<DowningRule> disabledRules, long nowNanos) {
        this.self = self;
        this.holder = holder;
        this.disabledRules = disabledRules;
        this.leaseDurationNanos = settings.lease().toNanos();
        this.intervalNanos = settings.renewInterval().toNanos();
        this.nextRenewalNanos = nowNanos;
    }

    /** Something has changed that all should hear of at once. */
    void requestImmediateRenewal() {
        isUrgent = true;
    }

    boolean isDue(long nowNanos) {
        return isUrgent || nowNanos - nextRenewalNanos >= 0;
    }

    /** Sends {@code renewal} to those of {@code members} that are asked now. */
    void send(long nowNanos, LeaseMessage.Renew renewal, SortedSet<NodeId> members, List<DowningOutput> outputs) {
        boolean isLarge =
                members.size() > MAX_SMALL_CLUSTER_SIZE || disabledRules.contains(DowningRule.SMALL_CLUSTERS_ASK_ALL);
        boolean wasRecentlyRenewed = holder.expiryNanos() - nowNanos > leaseDurationNanos - 2 * intervalNanos;
        boolean isRoutine = !isUrgent
                && renewal.claims().isEmpty()
                && (wasRecentlyRenewed || disabledRules.contains(DowningRule.ASK_THE_REST));
        SortedSet<NodeId> recipients = isLarge && isRoutine ? selectRecipients(members, renewal.number()) : members;
        deferredSends.clear();
        for (NodeId node : members) {
            if (!node.equals(self)) {
                (recipients.contains(node) ? outputs : deferredSends).add(new DowningOutput.Send(node, renewal));
            }
        }
        nextRenewalNanos = nowNanos + intervalNanos;
        isUrgent = false;
    }

    /** Those after this node and those before it by turns, so that each hears every second renewal; all, if these are no quorum. */
    private SortedSet<NodeId> selectRecipients(SortedSet<NodeId> members, long renewalNumber) {
        List<NodeId> ring = List.copyOf(members);
        int selfIndex = members.headSet(self).size();
        SortedSet<NodeId> selected = new TreeSet<>();
        for (int step = 0; step <= ring.size() / 2 + ring.size() / MARGIN_DIVISOR + 1; step++) {
            selected.add(
                    ring.get(Math.floorMod(renewalNumber % 2 == 0 ? selfIndex + step : selfIndex - step, ring.size())));
        }
        return holder.isQuorum(selected) ? selected : members;
    }

    /** Asks the rest once the newest renewal has had no quorum for a third of an interval. The lease still runs from the first sending. */
    void sendDeferredIfNoQuorum(long nowNanos, List<DowningOutput> outputs) {
        long sentNanos = nextRenewalNanos - intervalNanos;
        boolean lacksQuorum = sentNanos + leaseDurationNanos - holder.expiryNanos() > 0;
        if (lacksQuorum
                && nowNanos - sentNanos >= intervalNanos / 3
                && !disabledRules.contains(DowningRule.ASK_THE_REST)) {
            outputs.addAll(deferredSends);
            deferredSends.clear();
        }
    }
}
