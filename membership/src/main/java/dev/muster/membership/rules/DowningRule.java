package dev.muster.membership.rules;

/** The rules of leases and downing. */
public enum DowningRule implements PlantedFaults.Rule {
    /**
     * A member is downed as unreachable only after the set of unreachable members has been stable for
     * {@code stable-after}.
     */
    STABLE_PERIOD,
    /** At most one of two equal sides is a quorum. */
    ONE_HALF_WINS,
    /** A lease runs from the time at which the renewal was sent, not from the time at which it was granted. */
    LEASE_FROM_SENDING,
    /**
     * A downed member counts toward quorums until it is removed, because other nodes may not have learned of the
     * downing.
     */
    DOWN_STILL_COUNTS,
    /** A member that died before it became up does not count against a quorum. */
    FAILED_JOINERS_DO_NOT_COUNT,
    /** A member counts in quorums only once it has finished starting. */
    ONLY_STARTED_NODES_VOTE,
    /** A member that has finished starting counts for its own side only once all others count it against theirs. */
    ALL_MEMBERS_ADMIT_A_VOTER,
    /** A member that has become up counts toward a quorum only once it is in the cluster record. */
    RECORDED_VOTERS,
    /** Half of the voters continue on their own only after they have evicted the other half from the cluster record. */
    STORE_BREAKS_TIES,
    /** A minority of the voters continues if it evicts the others from the cluster record because they are all dead. */
    SURVIVORS_CONTINUE,
    /** A minority evicts only members that every surviving voter has proven dead. */
    EVERY_SURVIVOR_CONFIRMS,
    /** A survivor's proof of a death counts only if the survivor held a lease after that death. */
    LEASE_OUTLIVES_THE_DEAD,
    /** A minority continues only if it is large enough to include a replica of every shard allocation. */
    ALLOCATIONS_SURVIVE,
    /** An unreachable member is downed only after its lease has expired. */
    LEASE_BEFORE_REMOVAL,
    /** A timeout does not prove that a process has exited. */
    SILENCE_IS_NO_PROOF,
    /** A refused connection does not prove that a process has exited. */
    REFUSAL_IS_NO_PROOF,
    /** A member cancels a challenge of the cluster record. */
    ANSWER_CHALLENGES,
    /** Locks lapse, and a lost lease is not regained, unless the cluster record was confirmed recently. */
    CONFIRM_RECORD,
    /** Even a dead member is downed only with the agreement of a quorum. */
    QUORUM_FOR_THE_DEAD,
    /** A node without a lease keeps running while a quorum answers its renewals, however late. */
    LATE_VOTES_COUNT,
    /** A node that was late itself recently claims no member without proof of its exit. */
    LATE_NODES_WAIT,
    /** A member that has long had no lease, while others have one, is downed. */
    LEASELESS_MEMBERS_GO,
    /** A decision lists its victims in sorted order, regardless of the order in which they were detected. */
    SORTED_VICTIMS,
    /**
     * A small cluster renews directly, and counts quorums after every message. Disabling this rule is safe, and lets
     * small simulations exercise the behavior of large clusters.
     */
    SMALL_CLUSTERS_RENEW_DIRECTLY
}
