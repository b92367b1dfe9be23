package dev.muster.membership.downing;

/** The status of a member in its lifecycle. The constants mirror Pekko Cluster's {@code MemberStatus}. */
public enum Phase {
    /** The member has been accepted, and becomes up once all members have seen that. */
    JOINING,
    /**
     * The member is still joining, and cannot become up because some member is unreachable. Downing treats this status
     * like {@link #JOINING}.
     */
    WEAKLY_UP,
    /** The member is a full member and counts toward quorums. */
    UP,
    /** The member is leaving gracefully, and moves to {@link #EXITING} once all members have seen that. */
    LEAVING,
    /** The member has handed off its work and is about to be removed. */
    EXITING,
    /**
     * The member has been downed, which is irreversible. It is removed once all members that are not down have seen
     * that.
     */
    DOWN
}
