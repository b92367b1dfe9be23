package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.DowningSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides when this node sends a direct lease renewal, and to which members. A routine renewal goes only to a quorum, and
 * to the remaining members only if that yields too few grants. With {@link LeasePolls}, it goes only to the members that
 * need an {@linkplain Announcements announcement}. For a skipped member, this is the same as a lost or late message, so
 * safety does not depend on it. Not thread safe.
 */
public final class RenewalScheduler {
    private final NodeId self;
    private final LeaseHolder holder;
    private final LeasePolls polls;
    private final Announcements announcements;
    private final long leaseDurationNanos;
    private final long intervalNanos;
    /** The members that have not been sent the latest renewal yet. */
    private final List<NodeId> skippedMembers = new ArrayList<>();

    /** The members that have not voted since they were last sent a renewal. */
    private final SortedSet<NodeId> silentMembers = new TreeSet<>();

    private LeaseMessage.@Nullable Renew latestRenewal;
    private long nextRenewalNanos;
    private boolean isUrgent;

    public RenewalScheduler(
            NodeId self, DowningSettings settings, LeaseHolder holder, LeasePolls polls, long nowNanos) {
        this.self = self;
        this.holder = holder;
        this.leaseDurationNanos = settings.lease().toNanos();
        this.intervalNanos = settings.renewInterval().toNanos();
        this.polls = polls;
        this.announcements = new Announcements(intervalNanos);
        this.nextRenewalNanos = nowNanos;
    }

    /**
     * Makes the next renewal due immediately and sends it to all members, because the claims, the membership or the
     * record changed or the lease was dropped.
     */
    public void requestImmediateRenewal() {
        isUrgent = true;
    }

    /** Sends the next renewal to all members, also with polls, because this node needs their direct grants again. */
    public void requestGrantsOfAll() {
        announcements.restart();
        isUrgent = true;
    }

    public void onVote(NodeId voter, LeaseMessage.Vote vote) {
        silentMembers.remove(voter);
        if (vote.grant() == LeaseMessage.Grant.GRANTED) {
            announcements.onGrant(voter, vote.number());
        }
    }

    public boolean isDue(long nowNanos) {
        return isUrgent || nowNanos - nextRenewalNanos >= 0;
    }

    /** Each change of the claims goes to all members, so a large cluster collects those of a sixth of an interval. */
    public boolean mayChangeClaims(long nowNanos) {
        return !polls.isActive()
                || latestRenewal == null
                || latestRenewal.claims().isEmpty()
                || nextRenewalNanos - nowNanos <= intervalNanos * 5 / 6;
    }

    /**
     * Sends {@code renewal} to all of {@code members}, or to a subset if the renewal is routine. Returns false if polls
     * have made it unnecessary.
     */
    public boolean send(long nowNanos, LeaseMessage.Renew renewal, SortedSet<NodeId> members, LeaseOutputs outputs) {
        boolean isPolled = polls.isActive() && renewal.claims().isEmpty();
        if (!isPolled || latestRenewal == null || latestRenewal.standing() != renewal.standing()) {
            announcements.restart();
        }
        skippedMembers.clear();
        boolean isSent = true;
        if (isPolled) {
            SortedSet<NodeId> others = new TreeSet<>(members);
            others.remove(self);
            SortedSet<NodeId> recipients = announcements.selectRecipients(nowNanos, renewal.number(), others);
            recipients.forEach(node -> outputs.send(node, renewal));
            isSent = !recipients.isEmpty() || others.isEmpty();
        } else {
            sendToQuorum(nowNanos, renewal, members, outputs);
        }
        latestRenewal = renewal;
        nextRenewalNanos = nowNanos + intervalNanos;
        isUrgent = false;
        return isSent;
    }

    private void sendToQuorum(
            long nowNanos, LeaseMessage.Renew renewal, SortedSet<NodeId> members, LeaseOutputs outputs) {
        boolean wasRecentlyRenewed = holder.expiryNanos() - nowNanos > leaseDurationNanos - 2 * intervalNanos;
        boolean isRoutine = !isUrgent && renewal.claims().isEmpty() && wasRecentlyRenewed;
        // One silent member would delay every second renewal.
        silentMembers.retainAll(members);
        boolean maySkipMembers = isRoutine && silentMembers.isEmpty();
        SortedSet<NodeId> recipients = maySkipMembers ? selectRecipients(members, renewal.number()) : members;
        silentMembers.addAll(recipients);
        silentMembers.remove(self);
        for (NodeId node : members) {
            if (!recipients.contains(node) && !node.equals(self)) {
                skippedMembers.add(node);
            } else if (!node.equals(self)) {
                outputs.send(node, renewal);
            }
        }
    }

    /**
     * Alternates between the members after this node and those before it in address order, so that every member
     * receives at least every second renewal. Returns all members if the selection is not a quorum.
     */
    private SortedSet<NodeId> selectRecipients(SortedSet<NodeId> members, long renewalNumber) {
        List<NodeId> ring = List.copyOf(members);
        int selfIndex = members.headSet(self).size();
        SortedSet<NodeId> selected = new TreeSet<>();

        for (int step = 0; step <= ring.size() / 2; step++) {
            selected.add(
                    ring.get(Math.floorMod(renewalNumber % 2 == 0 ? selfIndex + step : selfIndex - step, ring.size())));
        }
        return holder.jointQuorum().isQuorum(selected) ? selected : members;
    }

    /**
     * Sends the latest renewal to the skipped members if it has not reached a quorum within a third of the renewal
     * interval. The lease still runs from the first send.
     */
    public void sendDeferredIfNoQuorum(long nowNanos, LeaseOutputs outputs) {
        long sentNanos = nextRenewalNanos - intervalNanos;
        boolean lacksQuorum = sentNanos + leaseDurationNanos - holder.expiryNanos() > 0;
        LeaseMessage.Renew renewal = latestRenewal;
        if (renewal != null && lacksQuorum && nowNanos - sentNanos >= intervalNanos / 3) {
            skippedMembers.forEach(node -> outputs.send(node, renewal));
            skippedMembers.clear();
        }
    }
}
