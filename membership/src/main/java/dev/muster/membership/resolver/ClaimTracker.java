package dev.muster.membership.resolver;

import dev.muster.membership.NodeId;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeaseMessage.RemainingLease;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Tracks the claims that this node has made on members that it intends to down, and the votes on them. For each claim,
 * it records which voters have accepted it and when their last grant to the claimed member expires. Not thread safe.
 */
final class ClaimTracker {
    private final SortedMap<NodeId, ActiveClaim> claims = new TreeMap<>();
    private final SortedMap<NodeId, Long> latestVoteNumbers = new TreeMap<>();
    /** For each voter, the members that it reports as fenced by some other node. */
    private final SortedMap<NodeId, SortedSet<NodeId>> fencedByVoter = new TreeMap<>();
    /** For each voter, the members that it has proven dead while it held a lease. */
    private final SortedMap<NodeId, List<NodeId>> outlivedByVoter = new TreeMap<>();

    /** The first renewal with the current set of claims. */
    private long lastChangeNumber;

    /**
     * A claim, the number of the first renewal that carried it, and for each accepting voter the time at which its last
     * grant to the member expires.
     */
    private record ActiveClaim(Claim.Kind kind, long firstRenewalNumber, SortedMap<NodeId, Long> grantExpiryNanos) {}

    /**
     * Replaces the claims, starting with the renewal {@code nextRenewalNumber}, and returns whether they changed. A
     * claim whose kind changes loses its votes, because a voter that accepted the old kind may reject the new one.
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
        if (isChanged) {
            lastChangeNumber = nextRenewalNumber;
        }
        return isChanged;
    }

    SortedMap<NodeId, Claim.Kind> claims() {
        SortedMap<NodeId, Claim.Kind> kinds = new TreeMap<>();
        claims.forEach((node, claim) -> kinds.put(node, claim.kind()));
        return kinds;
    }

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
     * Replaces a voter's acceptances with exactly those in {@code vote}. A vote is ignored if the voter has already
     * answered a later renewal, and it does not count for a claim that was withdrawn and made again after the renewal
     * that it answers.
     */
    void onVote(long nowNanos, NodeId from, LeaseMessage.Vote vote) {
        if (vote.number() < latestVoteNumbers.getOrDefault(from, 0L)) {
            return;
        }
        latestVoteNumbers.put(from, vote.number());
        if (vote.outlived().isEmpty()) {
            outlivedByVoter.remove(from);
        } else {
            outlivedByVoter.put(from, vote.outlived());
        }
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

    /**
     * Returns the voters that have accepted the claim on {@code node} and whose grants to it have expired. Voters that
     * are claimed themselves are excluded.
     */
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

    /** Returns the subset of {@code voters} that has accepted every claim, whether or not their grants have expired. */
    SortedSet<NodeId> votersAcceptingAllClaims(Collection<NodeId> voters) {
        SortedSet<NodeId> accepting = new TreeSet<>(voters);
        claims.values()
                .forEach(claim -> accepting.retainAll(claim.grantExpiryNanos().keySet()));
        return accepting;
    }

    /** Returns the subset of {@code voters} that has accepted every claim, and has seen every withdrawal. */
    SortedSet<NodeId> upToDateVoters(Collection<NodeId> voters) {
        SortedSet<NodeId> upToDate = votersAcceptingAllClaims(voters);
        upToDate.removeIf(voter -> latestVoteNumbers.getOrDefault(voter, 0L) < lastChangeNumber);
        return upToDate;
    }

    /** Returns whether the latest vote of {@code voter} reports that it has outlived all of {@code members}. */
    boolean hasOutlived(NodeId voter, Collection<NodeId> members) {
        return new TreeSet<>(outlivedByVoter.getOrDefault(voter, List.of())).containsAll(members);
    }

    /** Returns the members that any of {@code voters} reports as fenced by another node. */
    SortedSet<NodeId> membersFencedByOthers(Collection<NodeId> voters) {
        SortedSet<NodeId> fenced = new TreeSet<>();
        fencedByVoter.forEach((voter, reported) -> {
            if (voters.contains(voter)) {
                fenced.addAll(reported);
            }
        });
        return fenced;
    }

    void retainMembers(Collection<NodeId> members) {
        fencedByVoter.keySet().retainAll(members);
        outlivedByVoter.keySet().retainAll(members);
        claims.keySet().retainAll(members);
        latestVoteNumbers.keySet().retainAll(members);
    }
}
