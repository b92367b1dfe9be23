package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The result of applying a {@link Strategy} to a node's view of the cluster: which side survives, and which members
 * this side would down.
 *
 * @param verdict the strategy's verdict on the partition; {@link Verdict#KEEP_ALL} if no member needs to be downed, and
 *     {@link Verdict#DOWN_UNREACHABLE} if members are downed only because of broken links
 * @param victims the members that this side would down; empty unless the verdict is {@link Verdict#DOWN_UNREACHABLE}
 * @param spared the members that would have to be downed to eliminate all broken links, but are kept because the rest
 *     would not be a majority
 */
public record Judgement(Verdict verdict, SortedSet<NodeId> victims, SortedSet<NodeId> spared) {
    private static final Strategy MAJORITY = new KeepMajority("");
    private static final SortedSet<NodeId> NO_MEMBERS = Collections.emptySortedSet();

    /** Creates a result with unmodifiable copies of both sets. */
    public Judgement {
        victims = Collections.unmodifiableSortedSet(new TreeSet<>(victims));
        spared = Collections.unmodifiableSortedSet(new TreeSet<>(spared));
    }

    /**
     * Evaluates {@code picture} under {@code strategy}. The result is deterministic, so nodes with the same view reach
     * the same result.
     *
     * <p>A member that is reported as unreachable counts as being on the other side of a partition, unless
     * {@link Picture#isHeard} shows that it is alive. In that case only a link is broken, and just enough members are
     * downed for the rest to reach each other. Reports by downed members and reports about downed or exiting members
     * are ignored.
     */
    public static Judgement of(Picture picture, Strategy strategy) {
        Census census = picture.census();
        SortedSet<NodeId> unreachable = new TreeSet<>();
        SortedSet<Accusation> brokenLinks = new TreeSet<>();
        for (Accusation accusation : picture.accusations()) {
            if (isDownable(census, accusation.accused()) && census.isIn(accusation.accuser())) {
                if (picture.isHeard(accusation.accused())) {
                    brokenLinks.add(accusation);
                } else {
                    unreachable.add(accusation.accused());
                }
            }
        }
        brokenLinks.removeIf(link -> unreachable.contains(link.accuser()) || unreachable.contains(link.accused()));
        Split split = new Split(census, unreachable);
        Verdict verdict = unreachable.isEmpty() ? Verdict.KEEP_ALL : decide(split, strategy);
        return verdict == Verdict.DOWN_REACHABLE || verdict == Verdict.DOWN_ALL
                ? new Judgement(verdict, NO_MEMBERS, NO_MEMBERS)
                : includeBrokenLinks(
                        split, verdict, new BrokenLinkResolver(picture, brokenLinks).selectMembersToDown());
    }

    /** Members that are still starting are not a side, so there is nothing for a strategy to choose between. */
    private static Verdict decide(Split split, Strategy strategy) {
        return split.unreachable().stream().allMatch(node -> Standing.STARTING.includes(split.census(), node))
                ? Verdict.DOWN_UNREACHABLE
                : strategy.decide(split);
    }

    private static Judgement includeBrokenLinks(Split split, Verdict verdict, SortedSet<NodeId> cover) {
        if (cover.isEmpty()) {
            return new Judgement(verdict, split.unreachable(), NO_MEMBERS);
        }
        SortedSet<NodeId> survivors = Split.without(split.reachable(), cover);
        if (!MAJORITY.holds(split.census(), survivors)) {
            return new Judgement(verdict, split.unreachable(), cover);
        }
        SortedSet<NodeId> victims = new TreeSet<>(split.unreachable());
        victims.addAll(cover);
        return new Judgement(Verdict.DOWN_UNREACHABLE, victims, NO_MEMBERS);
    }

    /** Downed and exiting members need no decision, because Pekko's leader removes them anyway. */
    private static boolean isDownable(Census census, NodeId node) {
        return census.isIn(node)
                && census.find(node)
                        .filter(voter -> voter.phase() == Phase.EXITING)
                        .isEmpty();
    }

    /**
     * Returns whether this node is on a side that must shut down, meaning that the verdict is
     * {@link Verdict#DOWN_REACHABLE} or {@link Verdict#DOWN_ALL}.
     */
    public boolean isLost() {
        return verdict == Verdict.DOWN_REACHABLE || verdict == Verdict.DOWN_ALL;
    }
}
