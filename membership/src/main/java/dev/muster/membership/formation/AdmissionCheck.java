package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.rules.FormationRule;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Keeps a node from joining until it can serve. The joiner sends a query to the members, and this class implements
 * both sides of that exchange.
 *
 * <p>Every live member must reply. A node with a broken link to one of them would get shards that the member cannot
 * reach, until one of the two is removed. A member that has a lease must reply within about a lease period, or the
 * joiner would get none. Replies state the number of live members, because the joiner may not have heard of them all
 * yet.
 *
 * <p>The joiner's <i>predecessor</i>, an earlier node at the same address, must no longer be a member. Pekko downs the
 * predecessor as soon as it receives such a join, without a quorum and without waiting for a lease. A cloned machine
 * could thus remove a living member, and restarts could turn a minority into the whole cluster. The joiner therefore
 * waits until the members have downed the predecessor themselves. If it can prove the predecessor's exit, it sends them
 * the proof.
 */
final class AdmissionCheck {
    /** Up to this cluster size, Pekko writes each shard allocation, to a majority plus three, on every member. */
    private static final int MAX_FULLY_REPLICATED_MEMBERS = 8;

    private static final long QUERY_INTERVAL_NANOS = Duration.ofMillis(200).toNanos();

    private static final int QUERIES_PER_INTERVAL = 4;
    private static final int MAX_UNANSWERED_QUERIES = 8;
    private static final long ANSWER_TIMEOUT_NANOS = Duration.ofSeconds(1).toNanos();

    private final NodeId self;
    private final FormationView view;
    private final NavigableSet<NodeId> exitedMembers = new TreeSet<>();
    /** Members with different views can name different predecessors. Each is checked only once. */
    private final NavigableSet<NodeId> checkedPredecessors = new TreeSet<>();

    private final NavigableSet<NodeId> exitedPredecessors = new TreeSet<>();
    private final boolean mustReachAll;
    private final boolean awaitsPredecessors;
    private final long maxRoundTripNanos;

    /** The members that have replied, each with its latest count of live members. */
    private final Map<NodeId, Integer> memberCounts = new HashMap<>();

    /** The predecessor that each member has named in its latest reply, if any. */
    private final Map<NodeId, NodeId> predecessors = new TreeMap<>();

    private final Map<NodeId, Long> lastQueryNanos = new HashMap<>();
    private long admittingClusterId;

    AdmissionCheck(FormationContext context, FormationView view) {
        Duration maxLease = context.maxLeaseDuration();
        this.self = context.self();
        this.view = view;
        this.maxRoundTripNanos = maxLease == null ? Long.MAX_VALUE : maxLease.toNanos() * 3 / 4;
        this.mustReachAll = !context.disables(FormationRule.REACH_ALL);
        this.awaitsPredecessors = context.isLeaseEnforced() && !context.disables(FormationRule.AWAIT_PREDECESSOR);
    }

    // The joiner's side

    /** Returns whether this node may join the cluster now, and otherwise asks its members if that is due. */
    boolean checkOrAsk(long nowNanos, long clusterId, List<FormationOutput> outputs) {
        List<NodeId> liveMembers = view.membersOf(clusterId);
        long replyCount = liveMembers.stream().filter(memberCounts::containsKey).count();
        NavigableSet<NodeId> members = new TreeSet<>(liveMembers);
        members.removeIf(member -> !mustReachAll || memberCounts.getOrDefault(member, Integer.MAX_VALUE) <= replyCount);
        predecessors.keySet().retainAll(liveMembers);
        if (admittingClusterId != clusterId) {
            liveMembers.stream().limit(FormationView.MAX_JOIN_NODES).forEach(members::add);
        }
        if (members.isEmpty()) {
            predecessors.clear();
            return true;
        }
        admittingClusterId = 0; // Another node can take the address while this one waits.
        lastQueryNanos.keySet().retainAll(liveMembers);
        // Repetitions share a budget. Each first query opens connections, so only a few are unanswered at a time.
        long intervalNanos = QUERY_INTERVAL_NANOS * (1 + (members.size() - 1) / QUERIES_PER_INTERVAL);
        long firstQueries = MAX_UNANSWERED_QUERIES
                - lastQueryNanos.entrySet().stream()
                        .filter(query -> !memberCounts.containsKey(query.getKey())
                                && nowNanos - query.getValue() < ANSWER_TIMEOUT_NANOS)
                        .count();
        for (NodeId member : members) {
            Long lastNanos = lastQueryNanos.get(member);
            if (lastNanos == null ? firstQueries-- > 0 : nowNanos - lastNanos >= intervalNanos) {
                lastQueryNanos.put(member, nowNanos);
                for (NodeId exited : exitedPredecessors) {
                    outputs.add(new FormationOutput.Send(member, new FormationMessage.ExitProof(clusterId, exited)));
                }
                outputs.add(new FormationOutput.Send(member, new FormationMessage.AddressQuery(clusterId, nowNanos)));
            }
        }
        return false;
    }

    /** Returns the live members of a cluster that have not replied to this node. */
    List<NodeId> silentMembersOf(long clusterId) {
        return view.membersOf(clusterId).stream()
                .filter(member -> !memberCounts.containsKey(member))
                .toList();
    }

    void onReply(long nowNanos, NodeId from, FormationMessage.AddressReply reply, List<FormationOutput> outputs) {
        if (mustReachAll
                && nowNanos - reply.queryNanos() >= maxRoundTripNanos
                && !view.advertises(from, peer -> peer.lease() != AdvertisedState.LeaseStatus.VALID)) {
            return;
        }
        memberCounts.put(from, reply.memberCount());
        if (reply.holder().equals(self)) {
            admittingClusterId = reply.attemptId();
            predecessors.remove(from);
        } else {
            predecessors.put(from, reply.holder());
            if (checkedPredecessors.add(reply.holder())) {
                outputs.add(new FormationOutput.CheckPredecessor(reply.holder()));
            }
        }
    }

    void onPredecessorExited(long nowNanos, NodeId node) {
        if (exitedPredecessors.add(node)) {
            lastQueryNanos.clear();
        }
    }

    /** Returns the member for whose removal this node is waiting, if any. */
    Optional<NodeId> predecessor() {
        return predecessors.values().stream().findFirst();
    }

    // The member's side

    void onExitProof(NodeId node, Set<NodeId> members, List<FormationOutput> outputs) {
        exitedMembers.retainAll(members);
        if (members.contains(node) && !node.equals(self)) {
            exitedMembers.add(node);
            outputs.add(new FormationOutput.ReportExit(node));
        }
    }

    FormationMessage.AddressReply reply(
            FormationMessage.AddressQuery query, NodeId joiner, Set<NodeId> members, boolean hasStore) {
        long clusterId = query.attemptId();
        int otherCount = (int)
                view.membersOf(clusterId).stream().filter(members::contains).count();
        return new FormationMessage.AddressReply(
                clusterId, findAddressHolder(joiner, members, hasStore), otherCount + 1, query.sentNanos());
    }

    /**
     * Returns the member that keeps {@code joiner} from joining, or the joiner if there is none.
     *
     * <p>Survivors without a cluster record cannot evict a dead half or majority. They leave the removal to Pekko if
     * the exit is proved and no shard allocation can be lost.
     */
    private NodeId findAddressHolder(NodeId joiner, Set<NodeId> members, boolean hasStore) {
        boolean mayPekkoRemove = !hasStore && members.size() <= MAX_FULLY_REPLICATED_MEMBERS;
        return members.stream()
                .filter(member -> awaitsPredecessors && member.contactPoint().equals(joiner.contactPoint()))
                .filter(member -> !(mayPekkoRemove && exitedMembers.contains(member)))
                .findFirst()
                .orElse(joiner);
    }
}
