package dev.muster.membership.lease;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Split;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Who counts as a voter, by the record that the store keeps. More than half of the recorded voters must agree, and
 * members that could have been recorded since count against them. So any two quorums share a voter, however old the
 * record that a node knows. Not thread safe.
 *
 * <p>Exactly half may have the store strike out the others, once each of that half has agreed to grant them nothing. Only one half can be
 * the first to write.
 */
final class RecordedVoters {
    private final NodeId self;
    private final Set<DowningRule> disabledRules;
    private final SortedSet<NodeId> potentialVoters = new TreeSet<>();
    private ClusterRecord record = ClusterRecord.NONE;
    /** Those in the record, of whom there may be many and who are looked up with each vote. */
    private Set<NodeId> formerMembers = Set.of();

    private @Nullable ClusterRecord pendingWrite;

    RecordedVoters(NodeId self, Set<DowningRule> disabledRules) {
        this.self = self;
        this.disabledRules = disabledRules;
    }

    /** The newest record that is known here. */
    ClusterRecord record() {
        return record;
    }

    /** Whether there is a record that this cluster has a place in. */
    boolean hasRecord() {
        return record.revision() > 0;
    }

    /** Takes a record of this cluster if it is newer than what is known; returns whether it is. */
    boolean updateIfNewer(ClusterRecord next) {
        if (next.revision() <= record.revision()) {
            return false;
        }
        record = next;
        formerMembers = new HashSet<>(next.out());
        potentialVoters.removeAll(formerMembers);
        if (pendingWrite != null && pendingWrite.revision() <= next.revision()) {
            pendingWrite = null;
        }
        return true;
    }

    /**
     * This node asks the store to write {@code next}. That may happen at any time until the record is known to have
     * moved on.
     */
    void setPendingWrite(ClusterRecord next) {
        pendingWrite = next;
    }

    /** What this node has asked the store to write, while the outcome is unknown. */
    Optional<ClusterRecord> pendingWrite() {
        return Optional.ofNullable(pendingWrite);
    }

    /** These are the members now. */
    void onViewChanged(Census census) {
        if (!hasRecord()) {
            potentialVoters.clear();
        }
        potentialVoters.addAll(census.possible());
        potentialVoters.removeAll(formerMembers);
    }

    /** This node has ended before it was up, so nobody has recorded it. */
    void forgetFailedJoiner(NodeId node) {
        potentialVoters.remove(node);
    }

    /** Who never counts again, though some may still be members. */
    Set<NodeId> formerMembers() {
        return formerMembers;
    }

    /** Whether this node may act if a quorum agrees: its place in the cluster has to be recorded first. */
    boolean isSelfEligible() {
        return !hasRecord() || record.voters().contains(self);
    }

    /** Whether {@code side} has more than half; who is {@code failedJoiners} never counted. */
    boolean isQuorum(Census census, SortedSet<NodeId> side, SortedSet<NodeId> failedJoiners) {
        if (!hasRecord() || disabledRules.contains(DowningRule.RECORDED_VOTERS)) {
            return true;
        }
        if (record.voters().size() == 1 && record.voters().contains(self) && pendingWrite == null) {
            return side.contains(self); // only this node can have others recorded
        }
        SortedSet<NodeId> countedAgainst = new TreeSet<>(potentialVoters);
        countedAgainst.removeAll(failedJoiners);
        countedAgainst.addAll(record.voters());
        countedAgainst.removeAll(side);
        int votersOnSide = Split.among(Split.among(record.voters(), census.certain()), side)
                .size();
        return votersOnSide > countedAgainst.size()
                || (votersOnSide == countedAgainst.size() && disabledRules.contains(DowningRule.STORE_BREAKS_TIES));
    }

    /** Whether this node leaves, and nobody is left who counts. */
    boolean hasNoVotersLeft(Census census) {
        return hasRecord() && census.settled().isEmpty() && !census.certain().contains(self);
    }

    /**
     * What to record for these members; empty if it is recorded already, or if that is up to others. A node that has
     * been up has seen all recorded members, so those that it does not see were removed.
     */
    Optional<ClusterRecord> computeNextRecord(Census census, boolean hasLease) {
        boolean mayWrite = record.voters().isEmpty()
                ? hasRecord() || hasLease
                : record.voters().contains(self);
        if (!mayWrite || !census.hasBeenUp(self)) {
            return Optional.empty();
        }
        SortedSet<NodeId> voters = census.settled();
        // Others may know better who is up, and who is down.
        voters.addAll(Split.among(record.voters(), census.possible()));
        voters.removeAll(formerMembers);
        List<NodeId> nextFormerMembers = new ArrayList<>(record.out());
        SortedSet<NodeId> known = new TreeSet<>(potentialVoters);
        known.addAll(record.voters());
        for (NodeId node : known) {
            boolean isGone = census.find(node)
                    .filter(voter -> voter.phase() != Phase.EXITING)
                    .isEmpty();
            if (isGone && !voters.contains(node)) {
                nextFormerMembers.add(node);
            }
        }
        boolean isUnchanged = record.voters().equals(voters) && record.out().equals(nextFormerMembers);
        return isUnchanged || voters.size() > ClusterRecord.MOST_VOTERS
                ? Optional.empty()
                : Optional.of(record.next(record.clusterId(), voters, nextFormerMembers));
    }

    /**
     * The record without {@code evicted}: empty unless the rest are at least half of the voters, and all of them have agreed to grant the others
     * nothing.
     */
    Optional<ClusterRecord> computeEvictionRecord(
            SortedSet<NodeId> evicted, SortedSet<NodeId> agreeingVoters, Census census) {
        SortedSet<NodeId> members = Split.among(record.voters(), census.possible());
        SortedSet<NodeId> survivors = Split.without(Split.without(members, evicted), census.down());
        if (!survivors.contains(self)
                || !census.hasBeenUp(self)
                || !agreeingVoters.containsAll(survivors)
                || 2 * survivors.size() < members.size()) {
            return Optional.empty();
        }
        List<NodeId> nextFormerMembers = new ArrayList<>(record.out());
        evicted.stream().filter(node -> !formerMembers.contains(node)).forEach(nextFormerMembers::add);
        return Optional.of(record.next(record.clusterId(), survivors, nextFormerMembers));
    }
}
