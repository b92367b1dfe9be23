package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The members of this node's data center, as it sees them.
 *
 * <p>Two nodes may see different ones, but not very different ones: a member becomes up, exits or is removed only when everybody
 * who is not down has seen what it was before. So who is {@link #certain} for one node is at least {@link #possible} for every
 * other that is not down, and quorums are counted such that this is enough for any two to share a member.
 *
 * @param voters sorted by node
 */
public record Census(List<Voter> voters) {
    /** Nobody. */
    public static final Census EMPTY = new Census(List.of());

    private static final Set<Phase> POSSIBLE = EnumSet.complementOf(EnumSet.of(Phase.EXITING));
    private static final Set<Phase> SETTLED = EnumSet.of(Phase.UP, Phase.LEAVING);
    private static final Set<Phase> PRESENT = EnumSet.complementOf(EnumSet.of(Phase.DOWN));
    private static final Set<Phase> CERTAIN = EnumSet.of(Phase.UP);
    private static final Set<Phase> STAYING = EnumSet.of(Phase.JOINING, Phase.WEAKLY_UP, Phase.UP);
    private static final Set<Phase> DOWN = EnumSet.of(Phase.DOWN);

    /** Copies and sorts the members, of which none may occur twice. */
    public Census {
        List<Voter> sorted = new ArrayList<>(voters);
        sorted.sort(Comparator.comparing(Voter::node));
        for (int index = 1; index < sorted.size(); index++) {
            if (sorted.get(index).node().equals(sorted.get(index - 1).node())) {
                throw new IllegalArgumentException(
                        "voters must be distinct, found a duplicate of " + sorted.get(index));
            }
        }
        voters = List.copyOf(sorted);
    }

    /** These members. */
    public static Census of(Collection<Voter> voters) {
        return new Census(List.copyOf(voters));
    }

    /** Those with {@code role}; all of them if it is empty. */
    public Census withRole(String role) {
        return role.isEmpty()
                ? this
                : new Census(voters.stream()
                        .filter(voter -> voter.roles().contains(role))
                        .toList());
    }

    /** Those who are not among {@code nodes}. */
    public Census without(Collection<NodeId> nodes) {
        return nodes.isEmpty()
                ? this
                : new Census(voters.stream()
                        .filter(voter -> !nodes.contains(voter.node()))
                        .toList());
    }

    /** What is known of {@code node}. */
    public Optional<Voter> find(NodeId node) {
        for (Voter voter : voters) {
            if (voter.node().equals(node)) {
                return Optional.of(voter);
            }
        }
        return Optional.empty();
    }

    /** Whether {@code node} is a member that has ever been up. */
    public boolean hasBeenUp(NodeId node) {
        return find(node).filter(Voter::hasBeenUp).isPresent();
    }

    /** Whether {@code node} is a member and not decided to be out. */
    public boolean isIn(NodeId node) {
        return find(node).filter(voter -> PRESENT.contains(voter.phase())).isPresent();
    }

    /** Who is decided to be out and not removed yet. */
    public SortedSet<NodeId> down() {
        return membersIn(DOWN);
    }

    /** All that are not down. */
    public SortedSet<NodeId> present() {
        return membersIn(PRESENT);
    }

    /** Who counts, whatever has changed elsewhere meanwhile. */
    public SortedSet<NodeId> certain() {
        return membersIn(CERTAIN);
    }

    /**
     * Who could count for somebody else: who joins may be up there, and who is down is, for those who have not heard of it, a
     * member like any other.
     */
    public SortedSet<NodeId> possible() {
        return membersIn(POSSIBLE);
    }

    /** Who is neither out nor about to leave. */
    public SortedSet<NodeId> staying() {
        return membersIn(STAYING);
    }

    /** Who counts if nothing has changed elsewhere. */
    public SortedSet<NodeId> settled() {
        return membersIn(SETTLED);
    }

    /**
     * Who has ever been up and has not left: those who are {@link #certain} for anybody who is as far as this node, or behind. Changes
     * only when everybody who is not down has seen what was before.
     */
    public SortedSet<NodeId> established() {
        SortedSet<NodeId> established = possible();
        voters.stream().filter(voter -> !voter.hasBeenUp()).forEach(voter -> established.remove(voter.node()));
        return established;
    }

    /** The one that is up while all others are still joining, if so: only it can make them up, so nobody is ahead of it. */
    public Optional<NodeId> founder() {
        SortedSet<NodeId> pastJoining = membersIn(EnumSet.complementOf(EnumSet.of(Phase.JOINING, Phase.WEAKLY_UP)));
        return pastJoining.size() == 1 && pastJoining.equals(certain())
                ? Optional.of(pastJoining.first())
                : Optional.empty();
    }

    /**
     * Whether {@code side} is all there is, and so a quorum by any rule. Those who exit have left already, unless nobody is certain:
     * then each could be all there is in its own eyes.
     */
    public boolean isWhole(SortedSet<NodeId> side) {
        return side.containsAll(certain().isEmpty() ? membersIn(EnumSet.allOf(Phase.class)) : possible());
    }

    private SortedSet<NodeId> membersIn(Set<Phase> phases) {
        SortedSet<NodeId> nodes = new TreeSet<>();
        for (Voter voter : voters) {
            if (phases.contains(voter.phase())) {
                nodes.add(voter.node());
            }
        }
        return nodes;
    }
}
