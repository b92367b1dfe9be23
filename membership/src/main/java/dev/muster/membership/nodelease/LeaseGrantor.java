package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.exit.DeadMemberTracker;
import dev.muster.membership.exit.ExitHints;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeaseMessage.RemainingLease;
import dev.muster.membership.record.RecordConfirmation;
import dev.muster.membership.record.RecordedVoters;
import dev.muster.membership.rules.PlantedFaults;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Implements the voter's side of the lease protocol. It answers each renewal with a vote, and grants no lease to a
 * member once it has accepted a claim on that member.
 *
 * <p>An accepted claim never times out. It ends only when the claimant withdraws it or is removed, so that the claimant
 * can rely on it when it downs the member. Not thread safe.
 */
public final class LeaseGrantor {
    private final NodeId self;
    private final DeadMemberTracker deadMembers;
    private final ExitHints exitHints;
    private final RecordConfirmation confirmation;
    private final long grantDurationNanos;
    private final PlantedFaults faults;

    /** How much younger a polled grant is taken to be: the delay of its lease, with the same allowance for drift. */
    private final long polledDelayNanos;

    private final RecordedVoters recordedVoters;
    private final SortedSet<NodeId> unreachableExiting = new TreeSet<>();
    private final SortedMap<NodeId, Long> lastGrantNanos = new TreeMap<>();
    private final SortedMap<NodeId, AcceptedClaims> claimsByClaimant = new TreeMap<>();
    /** The nodes with at least one accepted claim. There are usually none, so a vote need not visit every member. */
    private final SortedSet<NodeId> activeClaimants = new TreeSet<>();

    private long votersChangedNanos;
    private boolean mayHavePolledLeases;
    private Standing ownStanding = Standing.VOTER;

    /** A node's latest renewal, and those of its claims that this node has accepted. */
    private record AcceptedClaims(LeaseMessage.Renew renewal, SortedMap<NodeId, Claim.Kind> kinds) {}

    public LeaseGrantor(
            NodeId self,
            DeadMemberTracker deadMembers,
            ExitHints exitHints,
            RecordedVoters recordedVoters,
            RecordConfirmation confirmation,
            DowningSettings settings,
            PlantedFaults faults,
            long nowNanos) {
        this.recordedVoters = recordedVoters;
        this.self = self;
        this.deadMembers = deadMembers;
        this.exitHints = exitHints;
        this.confirmation = confirmation;
        this.grantDurationNanos = settings.lease().plus(settings.guard()).toNanos();
        this.polledDelayNanos = grantDurationNanos / DowningSettings.RENEWALS_PER_LEASE;
        this.faults = faults;
        this.votersChangedNanos = nowNanos;
    }

    /** Notes whether the set of voters has changed, and which exiting members have become unreachable. */
    public void onViewChanged(long nowNanos, Picture last, Picture next) {
        mayHavePolledLeases = ClusterSize.isLarge(
                Math.max(last.census().voters().size(), next.census().voters().size()), faults);
        if (!Standing.haveSameVoters(last.census(), next.census())) {
            onVotersChanged(nowNanos);
        }
        ownStanding = next.census().find(self).map(Standing::of).orElse(Standing.STARTING);
        for (NodeId node : next.accused()) {
            if (isExiting(next.census(), node)) {
                unreachableExiting.add(node);
            }
        }
    }

    /**
     * Notes that the set of voters has changed. This restarts the wait for every member's lease, because nodes may
     * still be acting on grants from members that no longer count.
     */
    public void onVotersChanged(long nowNanos) {
        votersChangedNanos = later(votersChangedNanos, nowNanos + (mayHavePolledLeases ? polledDelayNanos : 0));
    }

    private static long later(long leftNanos, long rightNanos) {
        return leftNanos - rightNanos > 0 ? leftNanos : rightNanos;
    }

    private static boolean isExiting(Census census, NodeId node) {
        return census.find(node).filter(voter -> voter.phase() == Phase.EXITING).isPresent();
    }

    /** Returns the time after which any lease that was granted until now has certainly expired. */
    public long grantDurationNanos() {
        return grantDurationNanos + (mayHavePolledLeases ? polledDelayNanos : 0);
    }

    /**
     * Returns whether {@code node} was reported as unreachable while it was exiting. Pekko removes such a member
     * without a downing decision, so it is granted no more leases.
     */
    public boolean wasUnreachableWhileExiting(NodeId node) {
        return unreachableExiting.contains(node);
    }

    /**
     * Votes on a renewal, unless it is a duplicate, out of date or in this node's own name. The members in
     * {@code inheritedVictims} are about to be downed and get no lease.
     */
    public void onRenewal(
            long nowNanos,
            NodeId from,
            LeaseMessage.Renew renewal,
            Collection<NodeId> inheritedVictims,
            LeaseOutputs outputs) {
        AcceptedClaims previous = claimsByClaimant.get(from);
        if (!from.equals(self)
                && (previous == null || renewal.number() > previous.renewal().number())) {
            deadMembers.onRenewalReceived(from);
            exitHints.onRenewalReceived(nowNanos, from);
            sendVote(nowNanos, from, renewal, inheritedVictims, outputs);
        }
    }

    /**
     * Votes again on each lease renewal that reported {@code node} as dead. This node rejected those claims until it
     * had confirmed the death itself.
     */
    public void onDeathConfirmed(
            long nowNanos, NodeId node, Collection<NodeId> inheritedVictims, LeaseOutputs outputs) {
        new TreeMap<>(claimsByClaimant).forEach((from, claims) -> {
            if (claims.renewal().claims().contains(new Claim(node, Claim.Kind.DEAD))) {
                sendVote(nowNanos, from, claims.renewal(), inheritedVictims, outputs);
            }
        });
    }

    /**
     * Votes on the lease request and on each claim in the renewal. A sender that is about to be downed may keep or
     * withdraw its existing claims, but its new claims are rejected.
     */
    private void sendVote(
            long nowNanos,
            NodeId from,
            LeaseMessage.Renew renewal,
            Collection<NodeId> inheritedVictims,
            LeaseOutputs outputs) {
        boolean isDenied = isDenied(from, inheritedVictims);
        SortedMap<NodeId, Claim.Kind> accepted = new TreeMap<>();
        List<RemainingLease> remainingLeases = new ArrayList<>();
        for (Claim claim : renewal.claims()) {
            Claim.Kind previous = acceptedClaimsFrom(from).get(claim.node());
            if (isDenied && previous != null) {
                accepted.put(claim.node(), previous);
            } else if (!isDenied && !claim.node().equals(self) && (previous != null || acceptsClaim(nowNanos, claim))) {
                accepted.put(claim.node(), claim.kind());
                remainingLeases.add(new RemainingLease(claim.node(), remainingLeaseNanos(nowNanos, claim)));
            }
        }
        if (!isDenied && recordedVoters.hasRecord()) {
            SortedSet<NodeId> claimed = new TreeSet<>();
            renewal.claims().forEach(claim -> claimed.add(claim.node()));
            fencedMembers().stream()
                    .filter(node -> !claimed.contains(node))
                    .limit(LeaseMessage.MAX_NODES - remainingLeases.size())
                    .forEach(node -> remainingLeases.add(new RemainingLease(node, 0)));
        }
        storeClaims(from, new AcceptedClaims(renewal, accepted));
        if (!isDenied) {
            lastGrantNanos.merge(from, nowNanos, LeaseGrantor::later);
        }
        List<NodeId> outlived = isDenied || renewal.claims().isEmpty()
                ? List.of()
                : deadMembers.outlived().stream()
                        .limit(LeaseMessage.MAX_NODES - remainingLeases.size())
                        .toList();
        LeaseMessage.Grant grant = isDenied ? LeaseMessage.Grant.DENIED : LeaseMessage.Grant.GRANTED;
        outputs.send(
                from,
                new LeaseMessage.Vote(
                        renewal.number(),
                        grant,
                        remainingLeases,
                        recordedVoters.record().revision(),
                        outlived,
                        confirmation.ownRemainingNanos(nowNanos),
                        ownStanding));
    }

    private boolean isDenied(NodeId node, Collection<NodeId> inheritedVictims) {
        return hasAcceptedClaimOn(node) || inheritedVictims.contains(node) || unreachableExiting.contains(node);
    }

    /**
     * Votes on a request that a poll lists, and returns whether it is granted. A poll can be older than the proof of a
     * member's death, so it does not refute that proof as a direct renewal does.
     */
    boolean grantPolled(long nowNanos, NodeId node, Collection<NodeId> inheritedVictims) {
        exitHints.onRenewalReceived(nowNanos, node);
        boolean isGranted = !isDenied(node, inheritedVictims) && !deadMembers.isDead(node);
        if (isGranted) {
            lastGrantNanos.put(node, nowNanos + polledDelayNanos);
        }
        return isGranted;
    }

    /**
     * Accepts a claim that a member is dead only if this node has proof of the death or misses the member's renewals
     * too. Without proof, it also starts a probe. All other claims are accepted without a check.
     */
    private boolean acceptsClaim(long nowNanos, Claim claim) {
        if (claim.kind() != Claim.Kind.DEAD || deadMembers.isDead(claim.node())) {
            return true;
        }
        deadMembers.requestProbe(nowNanos, claim.node());
        return exitHints.isSilent(nowNanos, claim.node());
    }

    private long remainingLeaseNanos(long nowNanos, Claim claim) {
        boolean cannotAct = claim.kind() == Claim.Kind.EXIT_REPORTED || claim.kind() == Claim.Kind.FENCED;
        return cannotAct ? 0 : remainingLeaseNanos(nowNanos, claim.node());
    }

    /**
     * Returns how long {@code node} may still act on a lease that this node granted. A change of voters counts as a
     * grant to every member, because former voters may have granted leases just before the change.
     */
    public long remainingLeaseNanos(long nowNanos, NodeId node) {
        long grantNanos = lastGrantNanos.getOrDefault(node, votersChangedNanos);
        long last = later(grantNanos, votersChangedNanos);
        return deadMembers.isDead(node) ? 0 : Math.max(0, last + grantDurationNanos - nowNanos);
    }

    /** Records this node's own claims, which bind it as a voter just like those of other nodes. */
    public void setOwnClaims(LeaseMessage.Renew renewal, SortedMap<NodeId, Claim.Kind> kinds) {
        storeClaims(self, new AcceptedClaims(renewal, new TreeMap<>(kinds)));
    }

    private void storeClaims(NodeId claimant, AcceptedClaims claims) {
        claimsByClaimant.put(claimant, claims);
        if (claims.kinds().isEmpty()) {
            activeClaimants.remove(claimant);
        } else {
            activeClaimants.add(claimant);
        }
    }

    private SortedMap<NodeId, Claim.Kind> acceptedClaimsFrom(NodeId claimant) {
        AcceptedClaims previous = claimsByClaimant.get(claimant);
        return previous == null ? Collections.emptySortedMap() : previous.kinds();
    }

    /** Returns whether this node has made or accepted a claim on {@code node}, and so must not grant it a lease. */
    public boolean hasAcceptedClaimOn(NodeId node) {
        return !activeClaimants.isEmpty()
                && activeClaimants.stream().anyMatch(claimant -> hasAcceptedClaim(claimant, node));
    }

    public boolean hasAcceptedClaim(NodeId claimant, NodeId node) {
        return acceptedClaimsFrom(claimant).containsKey(node);
    }

    /**
     * Returns the members that some node has declared fenced. They are downed as soon as a quorum has acknowledged
     * that.
     */
    public SortedSet<NodeId> fencedMembers() {
        return membersFencedByOthersThan(List.of());
    }

    /** Returns the members that a node outside {@code excludedClaimants} has declared fenced. */
    public SortedSet<NodeId> membersFencedByOthersThan(Collection<NodeId> excludedClaimants) {
        SortedSet<NodeId> fenced = new TreeSet<>();
        activeClaimants.forEach(claimant -> acceptedClaimsFrom(claimant).forEach((node, kind) -> {
            if (kind == Claim.Kind.FENCED && !excludedClaimants.contains(claimant)) {
                fenced.add(node);
            }
        }));
        return fenced;
    }

    public void retainMembers(Collection<NodeId> members) {
        lastGrantNanos.keySet().retainAll(members);
        claimsByClaimant.keySet().retainAll(members);
        activeClaimants.retainAll(members);
        unreachableExiting.retainAll(members);
    }
}
