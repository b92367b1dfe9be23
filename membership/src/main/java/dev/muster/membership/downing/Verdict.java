package dev.muster.membership.downing;

/** The outcome of applying a {@link Strategy} to a network partition, from the point of view of one side. */
public enum Verdict {
    /** No member needs to be downed. */
    KEEP_ALL,
    /** This side survives and downs the unreachable members. */
    DOWN_UNREACHABLE,
    /** The other side survives, and this side downs itself. */
    DOWN_REACHABLE,
    /**
     * Neither side can be sure that it is the only survivor, so this side downs itself and expects the other to do the
     * same.
     */
    DOWN_ALL
}
