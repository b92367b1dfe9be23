package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.lease.Message.Claim;
import dev.muster.membership.lease.Message.RemainingLease;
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
final class Fence {
    private final SortedMap<NodeId, Standing> claims = new TreeMap<>();
    private final SortedMap<NodeId, Long> newestVotes = new TreeMap<>();
    /** For each voter, the members that it knows to be cleared by somebody else. */
    private final SortedMap<NodeId, SortedSet<NodeId>> clearedFor = new TreeMap<>();

    /** A claim, the first renewal that has it, and for each voter from when on the member can hold no lease of its. */
    private record Standing(Claim.Kind kind, long number, SortedMap<NodeId, Long> clearNanos) {}

    /**
     * Claims these members, from the renewal {@code number} on. Returns whether that is anything new. A claim on
     * another ground is a new one: a voter that went along with the old one may refuse this one.
     */
    boolean claim(SortedMap<NodeId, Claim.Kind> wanted, long number) {
        boolean isChanged = claims.keySet().retainAll(wanted.keySet());
        for (NodeId node : wanted.keySet()) {
            Claim.Kind kind = wanted.getOrDefault(node, Claim.Kind.ACCUSED);
            Standing present = claims.get(node);
            if (present == null || present.kind() != kind) {
                claims.put(node, new Standing(kind, number, new TreeMap<>()));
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
    List<NodeId> claimed(Predicate<Claim.Kind> ground) {
        List<NodeId> nodes = new ArrayList<>();
        claims.forEach((node, claim) -> {
            if (ground.test(claim.kind())) {
                nodes.add(node);
            }
        });
        return nodes;
    }

    /**
     * A voter says which claims it goes along with: those and no others. What it said of one that was taken back meanwhile does
     * not count, nor what it said before it said something newer.
     */
    void heard(long nowNanos, NodeId from, Message.Vote vote) {
        if (vote.number() < newestVotes.getOrDefault(from, 0L)) {
            return;
        }
        newestVotes.put(from, vote.number());
        claims.values().forEach(claim -> {
            if (vote.number() >= claim.number()) {
                claim.clearNanos().remove(from);
            }
        });
        SortedSet<NodeId> cleared = new TreeSet<>();
        clearedFor.put(from, cleared);
        for (RemainingLease remainingLease : vote.remainingLeases()) {
            Standing claim = claims.get(remainingLease.node());
            if (claim == null) {
                cleared.add(remainingLease.node());
            }
            if (claim != null && vote.number() >= claim.number()) {
                claim.clearNanos().put(from, nowNanos + remainingLease.leftNanos());
            }
        }
    }

    /** The voters of which {@code node} can hold no lease now. Members that are to be downed have no say. */
    SortedSet<NodeId> clearFor(long nowNanos, NodeId node) {
        SortedSet<NodeId> voters = new TreeSet<>();
        Standing claim = claims.get(node);
        if (claim != null) {
            claim.clearNanos().forEach((voter, clearNanos) -> {
                if (nowNanos - clearNanos >= 0 && !claims.containsKey(voter)) {
                    voters.add(voter);
                }
            });
        }
        return voters;
    }

    /** Which of {@code voters} go along with all claims, whether or not the claimed members can still hold a lease. */
    SortedSet<NodeId> agreedOnAll(Collection<NodeId> voters) {
        SortedSet<NodeId> agreed = new TreeSet<>(voters);
        claims.values().forEach(claim -> agreed.retainAll(claim.clearNanos().keySet()));
        return agreed;
    }

    /** The members that somebody else has cleared, as far as one of {@code voters} knows. */
    SortedSet<NodeId> clearedElsewhere(Collection<NodeId> voters) {
        SortedSet<NodeId> cleared = new TreeSet<>();
        clearedFor.forEach((voter, known) -> {
            if (voters.contains(voter)) {
                cleared.addAll(known);
            }
        });
        return cleared;
    }

    /** Forgets whoever is a member no more. */
    void retain(Collection<NodeId> members) {
        clearedFor.keySet().retainAll(members);
        claims.keySet().retainAll(members);
        newestVotes.keySet().retainAll(members);
    }
}
