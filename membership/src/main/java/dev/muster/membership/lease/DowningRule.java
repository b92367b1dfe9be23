package dev.muster.membership.lease;

/** The rules of {@link DowningStateMachine}, each of which a simulation may switch off to see what it is for. A running node keeps all. */
public enum DowningRule {
    /** Nobody is downed before the same members have been unreachable for a while. */
    STABLE_PERIOD,
    /** Of two equal sides only one is a quorum. */
    ONE_HALF_WINS,
    /** A lease runs from when it was asked for, not from when it was granted. */
    LEASE_FROM_SENDING,
    /** Who is down counts until it is removed, as others may not have heard of it. */
    DOWN_STILL_COUNTS,
    /** Who joined and has ended before it was up does not count. */
    FAILED_JOINERS_DO_NOT_COUNT,
    /** Who became up counts only once the store has it recorded. */
    RECORDED_VOTERS,
    /** Half of the voters go on without the others only once the store has struck these out. */
    STORE_BREAKS_TIES,
    /** An accused member is downed only once it can hold no lease. */
    LEASE_BEFORE_REMOVAL,
    /** Only a refused connection proves a death, not one that nobody answers. */
    SILENCE_IS_NO_PROOF,
    /** A dead member, too, is downed by a quorum only. */
    QUORUM_FOR_THE_DEAD,
    /** Victims are named in one order, whatever the order in which they were noticed. */
    SORTED_VICTIMS,
    /** Whoever gets no quorum from the members that it has asked asks the others, too. */
    ASK_THE_REST,
    /** Small clusters send each renewal to all. Without this, simulations of few nodes try what large clusters do. */
    SMALL_CLUSTERS_ASK_ALL
}
