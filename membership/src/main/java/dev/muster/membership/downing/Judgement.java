package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What a node makes of a picture.
 *
 * @param verdict what the strategy says of the split, if there is one
 * @param victims whom this side would down, if its verdict is {@link Verdict#DOWN_UNREACHABLE}
 * @param spared who would have to go for broken links, but are too many: at most a minority is downed for what others say of it
 */
public record Judgement(Verdict verdict, SortedSet<NodeId> victims, SortedSet<NodeId> spared) {
    private static final Strategy MAJORITY = new KeepMajority("");
    private static final SortedSet<NodeId> NO_MEMBERS = Collections.emptySortedSet();

    /** Copies the nodes. */
    public Judgement {
        victims = Collections.unmodifiableSortedSet(new TreeSet<>(victims));
        spared = Collections.unmodifiableSortedSet(new TreeSet<>(spared));
    }

    /** The judgement on {@code picture}: the same wherever the same is seen. */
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
        Verdict verdict = unreachable.isEmpty() ? Verdict.KEEP_ALL : strategy.decide(split);
        return verdict == Verdict.DOWN_REACHABLE || verdict == Verdict.DOWN_ALL
                ? new Judgement(verdict, NO_MEMBERS, NO_MEMBERS)
                : includeBrokenLinks(
                        split, verdict, new BrokenLinkResolver(picture, brokenLinks).selectMembersToDown());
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

    /** Whether it is still to be decided what becomes of {@code node}: the leader removes who is down or exits. */
    private static boolean isDownable(Census census, NodeId node) {
        return census.isIn(node)
                && census.find(node)
                        .filter(voter -> voter.phase() == Phase.EXITING)
                        .isEmpty();
    }

    /** Whether this side has lost, as far as it sees. */
    public boolean isLost() {
        return verdict == Verdict.DOWN_REACHABLE || verdict == Verdict.DOWN_ALL;
    }
}
