package dev.muster.membership.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * One attempt to form a cluster. The two maps grow as replies arrive.
 *
 * @param startNanos a time before the first vote request was sent
 * @param askedNodes the nodes that were asked for a vote, which excludes the candidate
 */
record FormationAttempt(
        long id,
        int ordinal,
        long startNanos,
        SortedSet<NodeId> askedNodes,
        NavigableMap<NodeId, FormationMessage.Maturity> votes,
        NavigableMap<NodeId, FormationMessage.Rejection> rejections) {
    FormationAttempt(long id, int ordinal, long startNanos, SortedSet<NodeId> askedNodes) {
        this(id, ordinal, startNanos, askedNodes, new TreeMap<>(), new TreeMap<>());
    }

    /** Records a vote, unless the sender was not asked. A mature vote replaces a young vote from the same node. */
    void recordVote(NodeId from, FormationMessage.Maturity maturity) {
        if (askedNodes.contains(from) && votes.get(from) != FormationMessage.Maturity.MATURE) {
            votes.put(from, maturity);
            rejections.remove(from);
        }
    }

    /** Records a rejection, unless the sender was not asked or has already voted. */
    void recordRejection(NodeId from, FormationMessage.Rejection rejection) {
        if (askedNodes.contains(from) && !votes.containsKey(from)) {
            rejections.put(from, rejection);
        }
    }

    /** Returns a copy of the set of nodes that have voted, excluding the candidate. */
    SortedSet<NodeId> voters() {
        return new TreeSet<>(votes.navigableKeySet());
    }

    /** Returns the number of mature votes, excluding the candidate's own. */
    int countMatureVotes() {
        return Collections.frequency(votes.values(), FormationMessage.Maturity.MATURE);
    }

    /** Returns the nodes that were asked and have not replied. */
    List<NodeId> pendingNodes() {
        List<NodeId> pending = new ArrayList<>(askedNodes);
        pending.removeIf(node -> votes.containsKey(node) || rejections.containsKey(node));
        return pending;
    }

    /**
     * Returns the nodes that may be bound by a vote for this attempt: those that voted and those that have not replied.
     */
    List<NodeId> possibleVoters() {
        List<NodeId> nodes = new ArrayList<>(askedNodes);
        nodes.removeIf(rejections::containsKey);
        return nodes;
    }

    /** Returns whether the rejections leave fewer than {@code requiredVotes} possible votes from other nodes. */
    boolean isQuorumImpossible(int requiredVotes) {
        return askedNodes.size() - rejections.size() < requiredVotes;
    }

    /** Returns a human-readable explanation of why the attempt did not reach a quorum. */
    String describeFailure() {
        List<String> parts = new ArrayList<>();
        rejections.forEach((node, rejection) ->
                parts.add(node.address() + " rejected the vote request because " + describeRejection(node, rejection)));
        List<NodeId> pending = pendingNodes();
        if (!pending.isEmpty()) {
            parts.add(formatAddresses(pending) + " did not answer");
        }
        return parts.isEmpty() ? "too few valid votes" : String.join("; ", parts);
    }

    private static String describeRejection(NodeId node, FormationMessage.Rejection rejection) {
        return switch (rejection.reason()) {
            case ALREADY_VOTED ->
                rejection.relatedNode().equals(node)
                        ? "it is a candidate itself"
                        : "it has voted for " + rejection.relatedNode().address();
            case CLUSTER_EXISTS ->
                rejection.relatedNode().equals(node)
                        ? "it already belongs to a cluster"
                        : "it sees " + rejection.relatedNode().address() + ", a member of an existing cluster";
            case FORMER_MEMBER -> "it has left a cluster and must be restarted";
            case INITIAL_NODES_MISMATCH -> "it has a different initial-nodes setting";
        };
    }

    /** Returns the addresses of the nodes, separated by commas. */
    static String formatAddresses(List<NodeId> nodes) {
        return String.join(", ", nodes.stream().map(NodeId::address).toList());
    }

    /** Returns the contact points, separated by commas. */
    static String formatContacts(Collection<ContactPoint> contacts) {
        return String.join(", ", contacts.stream().map(ContactPoint::toString).toList());
    }
}
