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
final class Attempt {
    private final long id;
    private final int ordinal;
    private final long startNanos;
    private final SortedSet<NodeId> asked;
    private final NavigableMap<NodeId, Message.Maturity> votes = new TreeMap<>();
    private final NavigableMap<NodeId, Message.Refuse> refusals = new TreeMap<>();

    /** Begins now; {@code asked} are the others. */
    Attempt(long id, int ordinal, long startNanos, SortedSet<NodeId> asked) {
        this.id = id;
        this.ordinal = ordinal;
        this.startNanos = startNanos;
        this.asked = new TreeSet<>(asked);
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
    void voted(NodeId from, Message.Maturity maturity) {
        if (asked.contains(from) && votes.get(from) != Message.Maturity.MATURE) {
            votes.put(from, maturity);
            refusals.remove(from);
        }
    }

    /** Takes the refusal of a node that was asked and has not voted. */
    void refused(NodeId from, Message.Refuse refusal) {
        if (asked.contains(from) && !votes.containsKey(from)) {
            refusals.put(from, refusal);
        }
    }

    /** Who has voted, this node not included. */
    SortedSet<NodeId> voters() {
        return new TreeSet<>(votes.navigableKeySet());
    }

    /** How many mature votes there are, this node's not included. */
    int matureVotes() {
        return Collections.frequency(votes.values(), Message.Maturity.MATURE);
    }

    /** Who was asked and has not answered. */
    List<NodeId> silent() {
        List<NodeId> silent = new ArrayList<>(asked);
        silent.removeIf(node -> votes.containsKey(node) || refusals.containsKey(node));
        return silent;
    }

    /** Everybody who may hold a vote: who has voted or has not answered. */
    List<NodeId> possibleHolders() {
        List<NodeId> holders = new ArrayList<>(asked);
        holders.removeIf(refusals::containsKey);
        return holders;
    }

    /** Whether so many have refused that fewer than {@code least} votes are possible, this node not included. */
    boolean isHopeless(int least) {
        return asked.size() - refusals.size() < least;
    }

    /** What came of it, for people. */
    String outcome() {
        List<String> parts = new ArrayList<>();
        refusals.forEach((node, refusal) -> parts.add(node.address() + " refused, as " + sentence(node, refusal)));
        List<NodeId> silent = silent();
        if (!silent.isEmpty()) {
            parts.add(addresses(silent) + " did not answer");
        }
        return parts.isEmpty() ? "too few votes counted" : String.join("; ", parts);
    }

    private static String sentence(NodeId node, Message.Refuse refusal) {
        return switch (refusal.reason()) {
            case VOTED ->
                refusal.holder().equals(node)
                        ? "it asks for votes itself"
                        : "it has voted for " + refusal.holder().address();
            case CLUSTER ->
                refusal.holder().equals(node)
                        ? "it has a cluster"
                        : "it knows " + refusal.holder().address() + " of a cluster";
            case OUT -> "it has left a cluster and must be started again";
            case INITIAL_NODES -> "it is set to other initial-nodes";
        };
    }

    /** The addresses, separated by commas. */
    static String addresses(List<NodeId> nodes) {
        return String.join(", ", nodes.stream().map(NodeId::address).toList());
    }

    /** The contact points, separated by commas. */
    static String contacts(Collection<ContactPoint> contacts) {
        return String.join(", ", contacts.stream().map(ContactPoint::toString).toList());
    }
}
