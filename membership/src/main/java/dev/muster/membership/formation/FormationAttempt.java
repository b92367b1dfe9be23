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

/** One attempt of a candidate: whom it asked, who has voted, who refused. */
final class FormationAttempt {
    private final long id;
    private final int ordinal;
    private final long startNanos;
    private final SortedSet<NodeId> askedNodes;
    private final NavigableMap<NodeId, FormationMessage.Maturity> votes = new TreeMap<>();
    private final NavigableMap<NodeId, FormationMessage.Rejection> rejections = new TreeMap<>();

    /** Begins now; {@code askedNodes} are the others. */
    FormationAttempt(long id, int ordinal, long startNanos, SortedSet<NodeId> askedNodes) {
        this.id = id;
        this.ordinal = ordinal;
        this.startNanos = startNanos;
        this.askedNodes = new TreeSet<>(askedNodes);
    }

    long id() {
        return id;
    }

    int ordinal() {
        return ordinal;
    }

    /** Before the first question was sent. */
    long startNanos() {
        return startNanos;
    }

    /** Takes the vote of a node that was asked; a mature vote replaces a young one. */
    void recordVote(NodeId from, FormationMessage.Maturity maturity) {
        if (askedNodes.contains(from) && votes.get(from) != FormationMessage.Maturity.MATURE) {
            votes.put(from, maturity);
            rejections.remove(from);
        }
    }

    /** Takes the refusal of a node that was asked and has not voted. */
    void recordRejection(NodeId from, FormationMessage.Rejection rejection) {
        if (askedNodes.contains(from) && !votes.containsKey(from)) {
            rejections.put(from, rejection);
        }
    }

    /** Who has voted, this node not included. */
    SortedSet<NodeId> voters() {
        return new TreeSet<>(votes.navigableKeySet());
    }

    /** How many mature votes there are, this node's not included. */
    int countMatureVotes() {
        return Collections.frequency(votes.values(), FormationMessage.Maturity.MATURE);
    }

    /** Who was asked and has not answered. */
    List<NodeId> pendingNodes() {
        List<NodeId> pending = new ArrayList<>(askedNodes);
        pending.removeIf(node -> votes.containsKey(node) || rejections.containsKey(node));
        return pending;
    }

    /** Everybody who may hold a vote: who has voted or has not answered. */
    List<NodeId> possibleVoters() {
        List<NodeId> nodes = new ArrayList<>(askedNodes);
        nodes.removeIf(rejections::containsKey);
        return nodes;
    }

    /** Whether so many have refused that fewer than {@code requiredVotes} votes are possible, this node not included. */
    boolean isQuorumImpossible(int requiredVotes) {
        return askedNodes.size() - rejections.size() < requiredVotes;
    }

    /** What came of it, for people. */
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

    /** The addresses, separated by commas. */
    static String formatAddresses(List<NodeId> nodes) {
        return String.join(", ", nodes.stream().map(NodeId::address).toList());
    }

    /** The contact points, separated by commas. */
    static String formatContacts(Collection<ContactPoint> contacts) {
        return String.join(", ", contacts.stream().map(ContactPoint::toString).toList());
    }
}
