package dev.muster.membership.formation;

/** The rules of {@link FormationProtocol}, each of which a simulation may switch off to see what it is for. */
public enum FormationRule {
    /** A candidate needs votes before it forms a cluster. */
    VOTES,
    /** A node votes for one candidate at a time. */
    ONE_VOTE,
    /** A candidate needs as many votes and live contact points as there are initial nodes, however few it sees. */
    QUORUM,
    /** The view must be stable before an attempt. */
    STABLE_VIEW,
    /** A run that may have voted in an earlier life does not count at first. */
    YOUNG_RUNS,
    /** A cluster that is not confirmed in time is dissolved. */
    PROBATION,
    /** A run that was a member once neither votes nor forms. */
    ONCE_A_MEMBER,
    /** A cluster is formed only if the store does not name one that may live on. */
    STORE,
    /** Of two confirmed clusters that see each other the younger ends. */
    YOUNGER_ENDS
}
