package dev.muster.membership.record;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Split;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.PlantedFaults;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Counts quorums against the cluster record, which is the list of voters kept in the store. A quorum needs more than
 * half of the recorded voters, and members that could have been added to the record since it was read count against it.
 * Any two quorums therefore share a voter, however stale a node's copy of the record is.
 *
 * <p>Exactly half of the voters may evict the other half from the record, once every voter in the first half has agreed
 * to grant the others no more leases. The write is a compare-and-set, so only one half can succeed. Fewer than half
 * may evict the others only if those are all dead (ADR 7). Not thread safe.
 */
public final class RecordedVoters {
    /**
     * The number of members beyond a majority to which Pekko's shard coordinator writes each allocation. This is the
     * minimum of {@code pekko.cluster.sharding.coordinator-state.write-majority-plus}.
     */
    public static final int EXTRA_ALLOCATION_REPLICAS = 3;

    private final NodeId self;
    private final PlantedFaults faults;
    private final SortedSet<NodeId> potentialVoters = new TreeSet<>();
    private ClusterRecord record = ClusterRecord.NONE;
    /** The record's list of former members as a set, because the list can be long and is consulted for every vote. */
    private Set<NodeId> formerMembers = Set.of();

    /** The view that the record was last found to reflect, which saves computing that at every tick. */
    private @Nullable Census recordedView;

    private @Nullable ClusterRecord pendingWrite;

    public RecordedVoters(NodeId self, PlantedFaults faults) {
        this.self = self;
        this.faults = faults;
    }

    /** Returns the newest record that this node has seen. */
    public ClusterRecord record() {
        return record;
    }

    /** Returns whether this node has a stored record that applies to its cluster. */
    public boolean hasRecord() {
        return record.revision() > 0;
    }

    /** Returns whether {@code other} is an earlier revision of the record of this cluster. */
    public boolean isEarlierRevision(ClusterRecord other) {
        return other.clusterId() == record.clusterId() && other.revision() < record.revision();
    }

    /**
     * Returns whether a member may hold a lease of which no quorum of {@code next} is aware. That is impossible if only
     * the record's flags change, or if this node remains of two voters, since every lease then needed its grant.
     */
    public boolean mayHideGrants(ClusterRecord next) {
        SortedSet<NodeId> dropped = new TreeSet<>(next.out());
        dropped.removeAll(formerMembers);
        boolean remainsOfTwo = record.voters().size() == 2
                && record.voters().contains(self)
                && next.voters().equals(Set.of(self));
        return !record.voters().containsAll(dropped)
                || !(remainsOfTwo || record.voters().equals(next.voters()));
    }

    /**
     * Adopts a record of this cluster if its revision is higher than the current one, and returns whether it was
     * adopted.
     */
    public boolean updateIfNewer(ClusterRecord next) {
        if (next.revision() <= record.revision()) {
            return false;
        }
        record = next;
        recordedView = null;

        formerMembers = new HashSet<>(next.out());
        potentialVoters.removeAll(formerMembers);
        if (pendingWrite != null && pendingWrite.revision() <= next.revision()) {
            pendingWrite = null;
        }
        return true;
    }

    /**
     * Notes that this node is asking the store to write {@code next}. The write can take effect at any time until a
     * record with that revision or a later one has been seen.
     */
    void setPendingWrite(ClusterRecord next) {
        pendingWrite = next;
    }

    /** Returns the record that this node tried to write, for as long as the outcome is unknown. */
    Optional<ClusterRecord> pendingWrite() {
        return Optional.ofNullable(pendingWrite);
    }

    /** Returns whether this node has asked the store to write the given revision. */
    public boolean isWriting(long revision) {
        return pendingWrite != null && pendingWrite.revision() == revision;
    }

    public void onViewChanged(Census census) {
        recordedView = null;
        if (!hasRecord()) {
            potentialVoters.clear();
        }
        potentialVoters.removeIf(node -> Standing.STARTING.includes(census, node));
        potentialVoters.addAll(census.possible());
        potentialVoters.removeAll(formerMembers);
    }

    /** Stops counting a member that exited before it became up. No node can have recorded it as a voter. */
    public void forgetFailedJoiner(NodeId node) {
        potentialVoters.remove(node);
    }

    /** Returns the nodes that never count again, although Pekko may still list some of them as members. */
    public Set<NodeId> formerMembers() {
        return formerMembers;
    }

    /** Returns whether a node is eligible for a lease. If there is a record, the node must be in it as a voter. */
    public boolean isEligible(NodeId node) {
        return !hasRecord() || record.voters().contains(node);
    }

    /**
     * Returns whether {@code side} has more than half of the voters, or true if there is no record. The members in
     * {@code failedJoiners} never became up and do not count against it.
     */
    public boolean isQuorum(Census census, SortedSet<NodeId> side, SortedSet<NodeId> failedJoiners) {
        if (!hasRecord() || faults.disables(DowningRule.RECORDED_VOTERS)) {
            return true;
        }
        if (record.voters().size() == 1 && record.voters().contains(self) && pendingWrite == null) {
            // As the only voter, this node is the only one that can add voters to the record.
            return side.contains(self);
        }
        SortedSet<NodeId> countedAgainst = new TreeSet<>(potentialVoters);
        countedAgainst.removeAll(failedJoiners);
        countedAgainst.addAll(record.voters());
        countedAgainst.removeAll(side);
        int votersOnSide = Split.among(Split.among(record.voters(), census.certain()), side)
                .size();
        return votersOnSide > countedAgainst.size()
                || (votersOnSide == countedAgainst.size() && faults.disables(DowningRule.STORE_BREAKS_TIES));
    }

    /** Returns whether there is a record but no member is up or leaving, as when this node is the last one to exit. */
    public boolean hasNoVotersLeft(Census census) {
        return hasRecord() && !census.isCertain(self) && census.settled().isEmpty();
    }

    /** Returns whether the record has a voter that is not in {@code census} and that this node did not see leave. */
    boolean hasUnseenVoter(Census census) {
        return record.voters().stream()
                .anyMatch(voter ->
                        !potentialVoters.contains(voter) && census.find(voter).isEmpty());
    }

    /**
     * Returns the record that reflects {@code census}, or an empty result if the record is up to date, this node may
     * not write it, or there are too many voters. The gossip of a node that has been up has included every recorded
     * member, so one that is missing from its view has been removed, unless the event for it is still on its way.
     */
    Optional<ClusterRecord> computeNextRecord(Census census, boolean hasLease) {
        boolean mayWrite = record.voters().isEmpty()
                ? hasRecord() || hasLease
                : record.voters().contains(self);
        if (!mayWrite || census.equals(recordedView) || !Standing.isVoter(census, self)) {
            return Optional.empty();
        }
        SortedSet<NodeId> voters = census.settled();
        // Keep recorded voters that are joining, starting or down here, because other nodes may have a newer view.
        voters.addAll(Split.among(record.voters(), notExiting(census)));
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
        recordedView = isUnchanged ? census : null;
        return isUnchanged || voters.size() > ClusterRecord.MOST_VOTERS
                ? Optional.empty()
                : Optional.of(record.next(record.clusterId(), voters, nextFormerMembers));
    }

    /**
     * Returns a record from which the members in {@code evicted} are removed. The result is empty unless the survivors
     * are at least half of the voters and all of them have agreed to grant the evicted members no more leases.
     */
    Optional<ClusterRecord> computeEvictionRecord(
            SortedSet<NodeId> evicted, SortedSet<NodeId> agreeingVoters, Census census) {
        SortedSet<NodeId> members = Split.among(record.voters(), notExiting(census));
        SortedSet<NodeId> survivors = Split.without(Split.without(members, evicted), census.down());
        if (!survivors.contains(self)
                || !Standing.isVoter(census, self)
                || !agreeingVoters.containsAll(survivors)
                || 2 * survivors.size() < members.size()
                || !includesAllocationReplica(survivors, census)) {
            return Optional.empty();
        }
        return Optional.of(createEvictionRecord(survivors, evicted));
    }

    /**
     * Returns a record from which the members in {@code dead} are removed, even if they are the majority. The result is
     * empty unless every other voter has outlived them, which shows that they did not fence it before they died.
     *
     * @param hasOutlived tests whether a voter has proven all of {@code dead} dead while it held a lease
     */
    Optional<ClusterRecord> computeSurvivorRecord(
            SortedSet<NodeId> dead, Predicate<NodeId> hasOutlived, Census census) {
        SortedSet<NodeId> survivors = Split.without(Split.among(record.voters(), notExiting(census)), dead);
        if (!survivors.contains(self)
                || !Standing.isVoter(census, self)
                || formerMembers.containsAll(dead)
                || faults.disables(DowningRule.SURVIVORS_CONTINUE)) {
            return Optional.empty();
        }
        boolean isConfirmed = faults.disables(DowningRule.EVERY_SURVIVOR_CONFIRMS)
                ? hasOutlived.test(self)
                : survivors.stream().allMatch(hasOutlived);
        return isConfirmed && includesAllocationReplica(survivors, census)
                ? Optional.of(createEvictionRecord(survivors, dead))
                : Optional.empty();
    }

    /**
     * Returns whether {@code side} may ignore the starting members outside it. Pekko counts them as replicas of the
     * shard allocations, and beyond twice the extra replicas, a write can have missed a majority of the voters.
     */
    public boolean keepsAllocations(Census census, SortedSet<NodeId> side) {
        SortedSet<NodeId> ignored = Split.without(Split.without(notExiting(census), census.possible()), side);
        if (ignored.size() <= 2 * EXTRA_ALLOCATION_REPLICAS) {
            return true;
        }
        SortedSet<NodeId> replicas = Split.among(notExiting(census), side);
        replicas.removeIf(node -> !census.hasBeenUp(node));
        return includesAllocationReplica(replicas, census);
    }

    /** Returns the {@linkplain Census#possible possible} members and those that are starting. */
    public static SortedSet<NodeId> notExiting(Census census) {
        SortedSet<NodeId> members = new TreeSet<>();
        census.voters().stream()
                .filter(voter -> voter.phase() != Phase.EXITING)
                .forEach(voter -> members.add(voter.node()));
        return members;
    }

    /**
     * Returns whether every write of a shard coordinator has reached one of {@code survivors}. Otherwise, the next
     * coordinator could allocate a shard that a survivor is already hosting. Even half of the voters can be too few, if
     * they remain of an earlier eviction.
     */
    private boolean includesAllocationReplica(SortedSet<NodeId> survivors, Census census) {
        int members = notExiting(census).size();
        int replicas = members / 2 + 1 + EXTRA_ALLOCATION_REPLICAS;
        return survivors.size() + replicas > members || faults.disables(DowningRule.ALLOCATIONS_SURVIVE);
    }

    private ClusterRecord createEvictionRecord(SortedSet<NodeId> survivors, SortedSet<NodeId> evicted) {
        List<NodeId> nextFormerMembers = new ArrayList<>(record.out());
        evicted.stream().filter(node -> !formerMembers.contains(node)).forEach(nextFormerMembers::add);
        return record.next(record.clusterId(), survivors, nextFormerMembers);
    }
}
