package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.lease.Message.Claim;
import dev.muster.membership.lease.Message.RemainingLease;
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
    private final Deaths deaths;
    private final long lengthNanos;
    private final Electorate electorate;
    private final SortedSet<NodeId> abandoned = new TreeSet<>();
    private final SortedMap<NodeId, Long> grantedNanos = new TreeMap<>();
    private final SortedMap<NodeId, Claims> claimsBy = new TreeMap<>();
    private long changedNanos;

    /** The newest renewal of a node, and what of its claims this node goes along with. */
    private record Claims(Message.Renew renewal, SortedMap<NodeId, Claim.Kind> kinds) {}

    /** A lease has certainly ended {@code lengthNanos} after its grant, even where clocks differ in speed. */
    LeaseGrantor(NodeId self, Deaths deaths, Electorate electorate, long lengthNanos, long nowNanos) {
        this.electorate = electorate;
        this.self = self;
        this.deaths = deaths;
        this.lengthNanos = lengthNanos;
        this.changedNanos = nowNanos;
    }

    /** This is what is seen now, and what was before. */
    void look(long nowNanos, Picture last, Picture next) {
        if (!last.census().established().equals(next.census().established())) {
            changedNanos = nowNanos;
        }
        for (NodeId node : next.accused()) {
            if (isExiting(next.census(), node)) {
                abandoned.add(node);
            }
        }
    }

    /** Others may still act on grants of members that no longer count, so this is a change of the voters, too. */
    void votersChanged(long nowNanos) {
        changedNanos = nowNanos;
    }

    private static boolean isExiting(Census census, NodeId node) {
        return census.find(node).filter(voter -> voter.phase() == Phase.EXITING).isPresent();
    }

    /** How long after its grant a lease has certainly ended. */
    long lengthNanos() {
        return lengthNanos;
    }

    /** Whether {@code node} exits and was not reached: Pekko removes it without asking, so it must not act much longer. */
    boolean isAbandoned(NodeId node) {
        return abandoned.contains(node);
    }

    /**
     * Answers a renewal of {@code from}, unless it is an old one. The members in {@code out} are about to be downed.
     */
    void renewed(long nowNanos, NodeId from, Message.Renew renewal, Collection<NodeId> out, List<Output> outputs) {
        Claims known = claimsBy.get(from);
        if (known == null || renewal.number() > known.renewal().number()) {
            deaths.heard(from);
            answer(nowNanos, from, renewal, out, outputs);
        }
    }

    /** The death of {@code node} is now known here, so whoever claims it gets a second answer. */
    void died(long nowNanos, NodeId node, Collection<NodeId> out, List<Output> outputs) {
        claimsOfDeath(node).forEach((from, renewal) -> answer(nowNanos, from, renewal, out, outputs));
    }

    /** A member that is about to be downed may take back claims, but makes no new ones. */
    private void answer(
            long nowNanos, NodeId from, Message.Renew renewal, Collection<NodeId> out, List<Output> outputs) {
        boolean isBarred = isBarred(from) || out.contains(from) || abandoned.contains(from);
        SortedMap<NodeId, Claim.Kind> agreed = new TreeMap<>();
        List<RemainingLease> remainingLeases = new ArrayList<>();
        for (Claim claim : renewal.claims()) {
            Claim.Kind known = claimsOf(from).get(claim.node());
            if (isBarred && known != null) {
                agreed.put(claim.node(), known);
            } else if (!isBarred && !claim.node().equals(self) && isAgreed(nowNanos, claim, outputs)) {
                agreed.put(claim.node(), claim.kind());
                remainingLeases.add(new RemainingLease(claim.node(), leftNanos(nowNanos, claim)));
            }
        }
        if (!isBarred && electorate.isKept()) {
            SortedSet<NodeId> claimed = new TreeSet<>();
            renewal.claims().forEach(claim -> claimed.add(claim.node()));
            cleared().stream()
                    .filter(node -> !claimed.contains(node))
                    .limit(Message.MOST_NODES - remainingLeases.size())
                    .forEach(node -> remainingLeases.add(new RemainingLease(node, 0)));
        }
        claimsBy.put(from, new Claims(renewal, agreed));
        if (!isBarred) {
            grantedNanos.put(from, nowNanos);
        }
        Message.Grant grant = isBarred ? Message.Grant.REFUSED : Message.Grant.GRANTED;
        outputs.add(new Output.Send(
                from,
                new Message.Vote(
                        renewal.number(),
                        grant,
                        remainingLeases,
                        electorate.record().revision())));
    }

    /** A death is believed only by who finds the same. */
    private boolean isAgreed(long nowNanos, Claim claim, List<Output> outputs) {
        if (claim.kind() != Claim.Kind.DEAD || deaths.isDead(claim.node())) {
            return true;
        }
        if (deaths.isDue(nowNanos, claim.node())) {
            outputs.add(new Output.Try(claim.node()));
        }
        return false;
    }

    private long leftNanos(long nowNanos, Claim claim) {
        boolean isEnded = claim.kind() == Claim.Kind.VOUCHED || claim.kind() == Claim.Kind.CLEARED;
        return isEnded ? 0 : leftNanos(nowNanos, claim.node());
    }

    /**
     * For how long {@code node} may still act on a lease that this node granted. A change of the voters counts as a grant to all, as
     * former voters may have granted leases just before it.
     */
    long leftNanos(long nowNanos, NodeId node) {
        long granted = grantedNanos.getOrDefault(node, changedNanos);
        long last = granted - changedNanos > 0 ? granted : changedNanos;
        return deaths.isDead(node) ? 0 : Math.max(0, last + lengthNanos - nowNanos);
    }

    /** This node itself claims these. */
    void claims(Message.Renew renewal, SortedMap<NodeId, Claim.Kind> kinds) {
        claimsBy.put(self, new Claims(renewal, new TreeMap<>(kinds)));
    }

    /** What this node goes along with of what {@code by} claims. */
    private SortedMap<NodeId, Claim.Kind> claimsOf(NodeId by) {
        Claims known = claimsBy.get(by);
        return known == null ? Collections.emptySortedMap() : known.kinds();
    }

    /** The newest renewals that claim {@code node} to be dead, by sender. */
    private SortedMap<NodeId, Message.Renew> claimsOfDeath(NodeId node) {
        SortedMap<NodeId, Message.Renew> renewals = new TreeMap<>();
        claimsBy.forEach((by, claims) -> {
            if (claims.renewal().claims().contains(new Claim(node, Claim.Kind.DEAD))) {
                renewals.put(by, claims.renewal());
            }
        });
        return renewals;
    }

    /** Whether this node has agreed to grant {@code node} nothing. */
    boolean isBarred(NodeId node) {
        return claimsBy.values().stream().anyMatch(claims -> claims.kinds().containsKey(node));
    }

    /** Members that, as somebody says, can act no more and are downed as soon as a quorum knows. */
    SortedSet<NodeId> cleared() {
        return clearedByOthersThan(List.of());
    }

    /** The same, as far as somebody other than {@code authors} says so. */
    SortedSet<NodeId> clearedByOthersThan(Collection<NodeId> authors) {
        SortedSet<NodeId> cleared = new TreeSet<>();
        claimsBy.forEach((by, claims) -> claims.kinds().forEach((node, kind) -> {
            if (kind == Claim.Kind.CLEARED && !authors.contains(by)) {
                cleared.add(node);
            }
        }));
        return cleared;
    }

    /** Forgets whoever is a member no more. */
    void retain(Collection<NodeId> members) {
        grantedNanos.keySet().retainAll(members);
        claimsBy.keySet().retainAll(members);
        abandoned.retainAll(members);
    }
}
