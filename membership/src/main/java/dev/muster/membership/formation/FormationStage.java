package dev.muster.membership.formation;

/** Where a node is on its way into a cluster; drawn in {@link FormationProtocol}. */
enum FormationStage {
    /** Of no cluster; looks around. */
    SEEKING,
    /** Asks for votes. */
    ATTEMPTING,
    /** Has formed a cluster that is not confirmed. */
    FOUNDING,
    /** Joins, or is of, a cluster that is not confirmed, whose founder it voted for. */
    INVITED,
    /** Joins a confirmed cluster. */
    JOINING,
    /** Of a confirmed cluster. */
    MEMBER,
    /** Over. */
    OUT
}
