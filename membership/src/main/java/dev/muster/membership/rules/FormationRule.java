package dev.muster.membership.rules;

/** The rules of cluster formation. */
public enum FormationRule implements PlantedFaults.Rule {
    /** A candidate must collect votes before it forms a cluster. */
    VOTES,
    /** A node votes for only one candidate at a time. */
    ONE_VOTE,
    /** A candidate needs {@code initialNodes} live contact points and votes, no matter how few nodes it sees. */
    QUORUM,
    /** The live contact points must be unchanged for {@code stableFor} before an attempt starts. */
    STABLE_VIEW,
    /**
     * The vote of a recently started node does not count toward a quorum, because the node may have voted before a
     * restart.
     */
    YOUNG_RUNS,
    /** Without a record, a node forms no cluster until the members of a running one have had time to poll it. */
    LISTEN_FIRST,
    /** A cluster that is not confirmed in time is dissolved. */
    PROBATION,
    /** A node that has been a member never votes or forms a cluster again. */
    ONCE_A_MEMBER,
    /** A cluster is formed only if the store has no record of a cluster that may still be running. */
    STORE,
    /** A recorded cluster is replaced only after a challenge or on proof, whatever is known about its addresses. */
    CHALLENGE,
    /** A node does not join while an earlier node at its address is still a member. */
    AWAIT_PREDECESSOR,
    /** A node does not join until every reachable member has answered it. */
    REACH_ALL,
    /** A node neither joins nor yields to a cluster that its store does not record. */
    IGNORE_STRANGERS,
    /** A cluster that is in the store's record is not dissolved because its members are slow to join. */
    PATIENT_FOUNDING,
    /** One node is enough to form a cluster after all members of the previous one have left. */
    RESTART_ANY_SIZE,
    /** When two confirmed clusters without a record see each other, the members of the younger one shut down. */
    YOUNGER_ENDS
}
