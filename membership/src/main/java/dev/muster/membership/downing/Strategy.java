package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import java.util.SortedSet;

/**
 * A split brain resolution strategy, which determines the side of a network partition that survives. It is selected by
 * {@code muster.downing.strategy}, defaults to {@code keep-majority}, and must be the same on every node.
 * Implementations are immutable.
 *
 * <p>A strategy consists of two consistent rules. {@link #decide} gives one side's verdict on a partition, as in
 * Pekko's split brain resolver. {@link #holds} defines which sets of members form a quorum that can grant a node its
 * lease.
 */
@Pure
public sealed interface Strategy permits KeepMajority, StaticQuorum, KeepOldest, KeepReferee, DownAll, LeaseMajority {
    /** Returns what the side that observes {@code split} should do. */
    Verdict decide(Split split);

    /**
     * Returns whether {@code side} is a quorum. Any two quorums in the views of nodes that are not down share a member,
     * even while members join and leave, and the whole cluster is always a quorum. The exception is
     * {@code lease-majority}, which relies on an external lease and accepts any set.
     *
     * @param census the membership view in which to count
     * @param side the members to test
     */
    boolean holds(Census census, SortedSet<NodeId> side);

    /**
     * Returns the value of {@code muster.downing.strategy} that selects this strategy, such as {@code keep-majority}.
     */
    String name();
}
