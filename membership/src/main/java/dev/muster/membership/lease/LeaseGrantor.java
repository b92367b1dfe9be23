package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.lease.LeaseMessage.Claim;
import dev.muster.membership.lease.LeaseMessage.RemainingLease;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * This node as one that grants leases. It answers renewals, and grants no lease to a member that somebody is about to
 * down, if it agrees with that claim. A claim ends when its author takes it back or has been removed, and never by time, so that whoever
 * downs a member can rely on it. Not thread safe.
 */
final class LeaseGrantor {
    private final NodeId self;
    private final DeadMemberTracker deadMembers;
    private final long grantDurationNanos;
    private final RecordedVoters recordedVoters;
    private final SortedSet<NodeId> unreachableExiting = new TreeSet<>();
    private final SortedMap<NodeId, Long> lastGrantNanos = new TreeMap<>();
    private final SortedMap<NodeId, AcceptedClaims> claimsByClaimant = new TreeMap<>();
    private long votersChangedNanos;

    /** The newest renewal of a node, and what of its claims this node goes along with. */
    private record AcceptedClaims(LeaseMessage.Renew renewal, SortedMap<NodeId, Claim.Kind> kinds) {}

    /** A lease has certainly ended {@code grantDurationNanos} after its grant, even where clocks differ in speed. */
    LeaseGrantor(
            NodeId self,
            DeadMemberTracker deadMembers,
            RecordedVoters recordedVoters,
            long grantDurationNanos,
            long nowNanos) {
        this.recordedVoters = recordedVoters;
        this.self = self;
        this.deadMembers = deadMembers;
        this.grantDurationNanos = grantDurationNanos;
        this.votersChangedNanos = nowNanos;
    }

    /** This is what is seen now, and what was before. */
    void onViewChanged(long nowNanos, Picture last, Picture next) {
        if (!last.census().established().equals(next.census().established())) {
            votersChangedNanos = nowNanos;
        }
        for (NodeId node : next.accused()) {
            if (isExiting(next.census(), node)) {
                unreachableExiting.add(node);
            }
        }
    }

    /** Others may still act on grants of members that no longer count, so this is a change of the voters, too. */
    void onVotersChanged(long nowNanos) {
        votersChangedNanos = nowNanos;
    }

    private static boolean isExiting(Census census, NodeId node) {
        return census.find(node).filter(voter -> voter.phase() == Phase.EXITING).isPresent();
    }

    /** How long after its grant a lease has certainly ended. */
    long grantDurationNanos() {
        return grantDurationNanos;
    }

    /** Whether {@code node} exits and was not reached: Pekko removes it without asking, so it must not act much longer. */
    boolean wasUnreachableWhileExiting(NodeId node) {
        return unreachableExiting.contains(node);
    }

    /**
     * Answers a renewal of {@code from}, unless it is an old one. The members in {@code inheritedVictims} are about to be downed.
     */
    void onRenewal(
            long nowNanos,
            NodeId from,
            LeaseMessage.Renew renewal,
            Collection<NodeId> inheritedVictims,
            List<DowningOutput> outputs) {
        AcceptedClaims previous = claimsByClaimant.get(from);
        if (previous == null || renewal.number() > previous.renewal().number()) {
            deadMembers.onRenewalReceived(from);
            sendVote(nowNanos, from, renewal, inheritedVictims, outputs);
        }
    }

    /** The death of {@code node} is now known here, so whoever claims it gets a second answer. */
    void onDeathConfirmed(
            long nowNanos, NodeId node, Collection<NodeId> inheritedVictims, List<DowningOutput> outputs) {
        renewalsClaimingDead(node)
                .forEach((from, renewal) -> sendVote(nowNanos, from, renewal, inheritedVictims, outputs));
    }

    /** A member that is about to be downed may take back claims, but makes no new ones. */
    private void sendVote(
            long nowNanos,
            NodeId from,
            LeaseMessage.Renew renewal,
            Collection<NodeId> inheritedVictims,
            List<DowningOutput> outputs) {
        boolean isDenied =
                hasAcceptedClaimOn(from) || inheritedVictims.contains(from) || unreachableExiting.contains(from);
        SortedMap<NodeId, Claim.Kind> accepted = new TreeMap<>();
        List<RemainingLease> remainingLeases = new ArrayList<>();
        for (Claim claim : renewal.claims()) {
            Claim.Kind previous = acceptedClaimsFrom(from).get(claim.node());
            if (isDenied && previous != null) {
                accepted.put(claim.node(), previous);
            } else if (!isDenied && !claim.node().equals(self) && acceptsClaim(nowNanos, claim, outputs)) {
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
        claimsByClaimant.put(from, new AcceptedClaims(renewal, accepted));
        if (!isDenied) {
            lastGrantNanos.put(from, nowNanos);
        }
        LeaseMessage.Grant grant = isDenied ? LeaseMessage.Grant.DENIED : LeaseMessage.Grant.GRANTED;
        outputs.add(new DowningOutput.Send(
                from,
                new LeaseMessage.Vote(
                        renewal.number(),
                        grant,
                        remainingLeases,
                        recordedVoters.record().revision())));
    }

    /** A death is believed only by who finds the same. */
    private boolean acceptsClaim(long nowNanos, Claim claim, List<DowningOutput> outputs) {
        if (claim.kind() != Claim.Kind.DEAD || deadMembers.isDead(claim.node())) {
            return true;
        }
        if (deadMembers.startProbeIfDue(nowNanos, claim.node())) {
            outputs.add(new DowningOutput.ProbePort(claim.node()));
        }
        return false;
    }

    private long remainingLeaseNanos(long nowNanos, Claim claim) {
        boolean cannotAct = claim.kind() == Claim.Kind.EXIT_REPORTED || claim.kind() == Claim.Kind.FENCED;
        return cannotAct ? 0 : remainingLeaseNanos(nowNanos, claim.node());
    }

    /**
     * For how long {@code node} may still act on a lease that this node granted. A change of the voters counts as a grant to all, as
     * former voters may have granted leases just before it.
     */
    long remainingLeaseNanos(long nowNanos, NodeId node) {
        long grantNanos = lastGrantNanos.getOrDefault(node, votersChangedNanos);
        long last = grantNanos - votersChangedNanos > 0 ? grantNanos : votersChangedNanos;
        return deadMembers.isDead(node) ? 0 : Math.max(0, last + grantDurationNanos - nowNanos);
    }

    /** This node itself claims these. */
    void setOwnClaims(LeaseMessage.Renew renewal, SortedMap<NodeId, Claim.Kind> kinds) {
        claimsByClaimant.put(self, new AcceptedClaims(renewal, new TreeMap<>(kinds)));
    }

    /** What this node goes along with of what {@code claimant} claims. */
    private SortedMap<NodeId, Claim.Kind> acceptedClaimsFrom(NodeId claimant) {
        AcceptedClaims previous = claimsByClaimant.get(claimant);
        return previous == null ? Collections.emptySortedMap() : previous.kinds();
    }

    /** The newest renewals that claim {@code node} to be dead, by sender. */
    private SortedMap<NodeId, LeaseMessage.Renew> renewalsClaimingDead(NodeId node) {
        SortedMap<NodeId, LeaseMessage.Renew> renewals = new TreeMap<>();
        claimsByClaimant.forEach((claimant, claims) -> {
            if (claims.renewal().claims().contains(new Claim(node, Claim.Kind.DEAD))) {
                renewals.put(claimant, claims.renewal());
            }
        });
        return renewals;
    }

    /** Whether this node has agreed to grant {@code node} nothing. */
    boolean hasAcceptedClaimOn(NodeId node) {
        return claimsByClaimant.values().stream()
                .anyMatch(claims -> claims.kinds().containsKey(node));
    }

    /** Members that, as somebody says, can act no more and are downed as soon as a quorum knows. */
    SortedSet<NodeId> fencedMembers() {
        return membersFencedByOthersThan(List.of());
    }

    /** The same, as far as somebody other than {@code excludedClaimants} says so. */
    SortedSet<NodeId> membersFencedByOthersThan(Collection<NodeId> excludedClaimants) {
        SortedSet<NodeId> fenced = new TreeSet<>();
        claimsByClaimant.forEach((claimant, claims) -> claims.kinds().forEach((node, kind) -> {
            if (kind == Claim.Kind.FENCED && !excludedClaimants.contains(claimant)) {
                fenced.add(node);
            }
        }));
        return fenced;
    }

    /** Forgets whoever is a member no more. */
    void retainMembers(Collection<NodeId> members) {
        lastGrantNanos.keySet().retainAll(members);
        claimsByClaimant.keySet().retainAll(members);
        unreachableExiting.retainAll(members);
    }
}
