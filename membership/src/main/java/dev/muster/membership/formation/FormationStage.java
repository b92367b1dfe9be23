package dev.muster.membership.formation;

/** The states of the {@link FormationProtocol} state machine, whose documentation has a diagram of the transitions. */
enum FormationStage {
    /** The node belongs to no cluster and is looking for one to join or form. */
    SEEKING,
    /** The node is a candidate and is collecting votes. */
    ATTEMPTING,
    /** The node has formed a cluster that is not confirmed yet. */
    FOUNDING,
    /** The node is joining, or has joined, an unconfirmed cluster whose founder it voted for. */
    INVITED,
    /** The node is joining a confirmed cluster. */
    JOINING,
    /** The node is a member of a confirmed cluster. */
    MEMBER,
    /** The node has left or abandoned its cluster. This stage is final. */
    OUT;

    /** Returns whether a node in this stage advertises a cluster. */
    boolean hasCluster() {
        return this == FOUNDING || this == INVITED || this == MEMBER;
    }
}
