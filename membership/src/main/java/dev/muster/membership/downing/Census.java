package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * An immutable membership view: the members of this node's data center and their statuses, as this node sees them. A
 * {@link Strategy} counts quorums over this view. Every method that returns a set returns a new one, which the caller
 * may modify.
 *
 * <p>The views of two nodes can differ, but only by one step. In Pekko Cluster, a member becomes up, exits or is
 * removed only after every member that is not down has seen its previous status. A member that is {@link #certain} for
 * one node is therefore at least {@link #possible} for every other node that is not down. The strategies rely on this
 * to ensure that any two quorums share a member.
 *
 * <p>A member that has not finished starting is neither certain nor possible, whatever its status. It becomes certain
 * only after it is possible for every other member.
 */
public final class Census {
    /** The view without any members. */
    public static final Census EMPTY = new Census(List.of());

    private static final Set<Phase> POSSIBLE = EnumSet.complementOf(EnumSet.of(Phase.EXITING));
    private static final Set<Phase> SETTLED = EnumSet.of(Phase.UP, Phase.LEAVING);
    private static final Set<Phase> PRESENT = EnumSet.complementOf(EnumSet.of(Phase.DOWN));
    private static final Set<Phase> CERTAIN = EnumSet.of(Phase.UP);
    private static final Set<Phase> STAYING = EnumSet.of(Phase.JOINING, Phase.WEAKLY_UP, Phase.UP);
    private static final Set<Phase> DOWN = EnumSet.of(Phase.DOWN);

    private final List<Voter> voters;

    /** The sets that have been computed. Copying a sorted set is much cheaper than sorting it again. */
    private volatile Map<Selection, SortedSet<NodeId>> selections = Collections.emptyMap();

    private record Selection(Set<Phase> phases, Standing minStanding) {}

    /**
     * Creates a view from a sorted copy of the members.
     *
     * @throws IllegalArgumentException if a node occurs more than once
     */
    public Census(List<Voter> voters) {
        List<Voter> sorted = new ArrayList<>(voters);
        sorted.sort(Comparator.comparing(Voter::node));
        for (int index = 1; index < sorted.size(); index++) {
            if (sorted.get(index).node().equals(sorted.get(index - 1).node())) {
                throw new IllegalArgumentException(
                        "voters must be distinct, found a duplicate of " + sorted.get(index));
            }
        }
        this.voters = List.copyOf(sorted);
    }

    /** Returns the members, sorted by node. */
    public List<Voter> voters() {
        return voters;
    }

    /**
     * Creates a view of the given members, which may be in any order.
     *
     * @throws IllegalArgumentException if a node occurs more than once
     */
    public static Census of(Collection<Voter> voters) {
        return new Census(List.copyOf(voters));
    }

    /** Returns a view of the members that have {@code role}, or this view if {@code role} is the empty string. */
    public Census withRole(String role) {
        return role.isEmpty()
                ? this
                : new Census(voters.stream()
                        .filter(voter -> voter.roles().contains(role))
                        .toList());
    }

    /** Returns a view that omits the given nodes. */
    public Census without(Collection<NodeId> nodes) {
        return nodes.isEmpty()
                ? this
                : new Census(voters.stream()
                        .filter(voter -> !nodes.contains(voter.node()))
                        .toList());
    }

    /** Returns the entry for {@code node}, or an empty result if it is not a member. */
    public Optional<Voter> find(NodeId node) {
        int low = 0;
        int high = voters.size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = voters.get(middle).node().compareTo(node);
            if (order == 0) {
                return Optional.of(voters.get(middle));
            } else if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return Optional.empty();
    }

    /** Returns whether {@code node} is a member that has reached {@link Phase#UP}, whatever its status is now. */
    public boolean hasBeenUp(NodeId node) {
        return find(node).filter(Voter::hasBeenUp).isPresent();
    }

    /** Returns whether {@code node} is a member that has not been downed. */
    public boolean isIn(NodeId node) {
        return find(node).filter(voter -> PRESENT.contains(voter.phase())).isPresent();
    }

    /** Returns whether {@code node} is among the {@link #certain} members. */
    public boolean isCertain(NodeId node) {
        return find(node)
                .filter(voter -> voter.phase() == Phase.UP && Standing.of(voter) == Standing.VOTER)
                .isPresent();
    }

    /** Returns the members that have been downed but not yet removed. */
    public SortedSet<NodeId> down() {
        return membersIn(DOWN);
    }

    /** Returns all members that have not been downed, including joining and exiting ones. */
    public SortedSet<NodeId> present() {
        return membersIn(PRESENT);
    }

    /**
     * Returns the voters that are {@link Phase#UP}. They count toward their own side's quorum regardless of changes
     * that this node has not seen yet.
     */
    public SortedSet<NodeId> certain() {
        return membersIn(CERTAIN, Standing.VOTER);
    }

    /**
     * Returns the members that could count toward a quorum in another node's view, which are all members except exiting
     * and starting ones. A joining member may already be up in that view, and a downed member is an ordinary member to
     * nodes that have not learned of the downing.
     */
    public SortedSet<NodeId> possible() {
        return membersIn(POSSIBLE, Standing.STARTED);
    }

    /**
     * Returns the members that are joining, weakly up or up. This excludes members that are leaving, exiting or down.
     */
    public SortedSet<NodeId> staying() {
        return membersIn(STAYING);
    }

    /**
     * Returns the voters that are up or leaving. These are the members that count toward a quorum if this view is up
     * to date.
     */
    public SortedSet<NodeId> settled() {
        return membersIn(SETTLED, Standing.VOTER);
    }

    /**
     * Returns the {@link #possible} members that have reached {@link Phase#UP}. They are the members that can be
     * {@link #certain} for a node whose gossip is the same as this node's or older.
     */
    public SortedSet<NodeId> established() {
        SortedSet<NodeId> established = possible();
        voters.stream().filter(voter -> !voter.hasBeenUp()).forEach(voter -> established.remove(voter.node()));
        return established;
    }

    /**
     * Returns the only member that is up if all other members are still joining, and an empty result otherwise. Only
     * that member can move the others to up, so no node can have a newer view than it has.
     */
    public Optional<NodeId> founder() {
        SortedSet<NodeId> pastJoining = membersIn(EnumSet.complementOf(EnumSet.of(Phase.JOINING, Phase.WEAKLY_UP)));
        return pastJoining.size() == 1 && pastJoining.equals(certain())
                ? Optional.of(pastJoining.first())
                : Optional.empty();
    }

    /**
     * Returns whether {@code side} contains the whole cluster, which makes it a quorum under every strategy. Exiting
     * members are not required, because they have already left. If no member is up, however, they are required, since
     * otherwise each of them could regard itself as the whole cluster.
     */
    public boolean isWhole(SortedSet<NodeId> side) {
        return side.containsAll(
                certain().isEmpty() ? membersIn(EnumSet.allOf(Phase.class), Standing.STARTED) : possible());
    }

    private SortedSet<NodeId> membersIn(Set<Phase> phases) {
        return membersIn(phases, Standing.STARTING);
    }

    private SortedSet<NodeId> membersIn(Set<Phase> phases, Standing minStanding) {
        Selection selection = new Selection(phases, minStanding);
        SortedSet<NodeId> nodes = selections.get(selection);
        if (nodes == null) {
            nodes = select(selection);
            Map<Selection, SortedSet<NodeId>> next = new HashMap<>(selections);
            next.put(selection, nodes);
            selections = next; // A concurrent update may be lost, and is then computed again.
        }
        return new TreeSet<>(nodes);
    }

    private SortedSet<NodeId> select(Selection selection) {
        SortedSet<NodeId> nodes = new TreeSet<>();
        for (Voter voter : voters) {
            if (selection.phases().contains(voter.phase())
                    && Standing.of(voter).compareTo(selection.minStanding()) >= 0) {
                nodes.add(voter.node());
            }
        }
        return nodes;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other || (other instanceof Census census && voters.equals(census.voters));
    }

    @Override
    public int hashCode() {
        return voters.hashCode();
    }

    @Override
    public String toString() {
        return voters.toString();
    }
}
