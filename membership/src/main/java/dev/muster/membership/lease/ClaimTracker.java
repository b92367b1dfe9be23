package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.lease.LeaseMessage.Claim;
import dev.muster.membership.lease.LeaseMessage.RemainingLease;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * This node as one that downs members: which ones it claims, and from when on each voter says that such a member can
 * hold no lease of its. Not thread safe.
 */
final class ClaimTracker {
    private final SortedMap<NodeId, ActiveClaim> claims = new TreeMap<>();
    private final SortedMap<NodeId, Long> latestVoteNumbers = new TreeMap<>();
    /** For each voter, the members that it knows to be cleared by somebody else. */
    private final SortedMap<NodeId, SortedSet<NodeId>> fencedByVoter = new TreeMap<>();

    /** A claim, the first renewal that has it, and for each voter from when on the member can hold no lease of its. */
    private record ActiveClaim(Claim.Kind kind, long firstRenewalNumber, SortedMap<NodeId, Long> grantExpiryNanos) {}

    /**
     * Claims these members, from the renewal {@code nextRenewalNumber} on. Returns whether that is anything new. A claim on
     * another ground is a new one: a voter that went along with the old one may refuse this one.
     */
    boolean replaceClaims(SortedMap<NodeId, Claim.Kind> newClaims, long nextRenewalNumber) {
        boolean isChanged = claims.keySet().retainAll(newClaims.keySet());
        for (NodeId node : newClaims.keySet()) {
            Claim.Kind kind = newClaims.getOrDefault(node, Claim.Kind.UNREACHABLE);
            ActiveClaim existing = claims.get(node);
            if (existing == null || existing.kind() != kind) {
                claims.put(node, new ActiveClaim(kind, nextRenewalNumber, new TreeMap<>()));
                isChanged = true;
            }
        }
        return isChanged;
    }

    /** The claims, by member. */
    SortedMap<NodeId, Claim.Kind> claims() {
        SortedMap<NodeId, Claim.Kind> kinds = new TreeMap<>();
        claims.forEach((node, claim) -> kinds.put(node, claim.kind()));
        return kinds;
    }

    /** The members that are claimed on such a ground. */
    List<NodeId> findClaimedMembers(Predicate<Claim.Kind> kindFilter) {
        List<NodeId> nodes = new ArrayList<>();
        claims.forEach((node, claim) -> {
            if (kindFilter.test(claim.kind())) {
                nodes.add(node);
            }
        });
        return nodes;
    }

    /**
     * A voter says which claims it goes along with: those and no others. What it said of one that was taken back meanwhile does
     * not count, nor what it said before it said something newer.
     */
    void onVote(long nowNanos, NodeId from, LeaseMessage.Vote vote) {
        if (vote.number() < latestVoteNumbers.getOrDefault(from, 0L)) {
            return;
        }
        latestVoteNumbers.put(from, vote.number());
        claims.values().forEach(claim -> {
            if (vote.number() >= claim.firstRenewalNumber()) {
                claim.grantExpiryNanos().remove(from);
            }
        });
        SortedSet<NodeId> fenced = new TreeSet<>();
        fencedByVoter.put(from, fenced);
        for (RemainingLease remainingLease : vote.remainingLeases()) {
            ActiveClaim claim = claims.get(remainingLease.node());
            if (claim == null) {
                fenced.add(remainingLease.node());
            }
            if (claim != null && vote.number() >= claim.firstRenewalNumber()) {
                claim.grantExpiryNanos().put(from, nowNanos + remainingLease.remainingNanos());
            }
        }
    }

    /** The voters of which {@code node} can hold no lease now. Members that are to be downed have no say. */
    SortedSet<NodeId> votersWithExpiredGrants(long nowNanos, NodeId node) {
        SortedSet<NodeId> voters = new TreeSet<>();
        ActiveClaim claim = claims.get(node);
        if (claim != null) {
            claim.grantExpiryNanos().forEach((voter, grantExpiryNanos) -> {
                if (nowNanos - grantExpiryNanos >= 0 && !claims.containsKey(voter)) {
                    voters.add(voter);
                }
            });
        }
        return voters;
    }

    /** Which of {@code voters} go along with all claims, whether or not the claimed members can still hold a lease. */
    SortedSet<NodeId> votersAcceptingAllClaims(Collection<NodeId> voters) {
        SortedSet<NodeId> accepting = new TreeSet<>(voters);
        claims.values()
                .forEach(claim -> accepting.retainAll(claim.grantExpiryNanos().keySet()));
        return accepting;
    }

    /** The members that somebody else has cleared, as far as one of {@code voters} knows. */
    SortedSet<NodeId> membersFencedByOthers(Collection<NodeId> voters) {
        SortedSet<NodeId> fenced = new TreeSet<>();
        fencedByVoter.forEach((voter, reported) -> {
            if (voters.contains(voter)) {
                fenced.addAll(reported);
            }
        });
        return fenced;
    }

    /** Forgets whoever is a member no more. */
    void retainMembers(Collection<NodeId> members) {
        fencedByVoter.keySet().retainAll(members);
        claims.keySet().retainAll(members);
        latestVoteNumbers.keySet().retainAll(members);
    }
}
