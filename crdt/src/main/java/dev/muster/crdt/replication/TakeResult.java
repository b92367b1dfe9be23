package dev.muster.crdt.replication;

/**
 * The end of a request for an amount of a bounded counter.
 *
 * @param requestId given by whoever asked
 * @param status how it ended
 * @param rights what this node could have taken then
 */
public record TakeResult(long requestId, Status status, long rights) {
    /** How a request ended. */
    public enum Status {
        /** The amount was taken. */
        TAKEN,
        /** Less is left. */
        INSUFFICIENT_VALUE,
        /** The rights to so much did not come in time. */
        RIGHTS_NOT_RECEIVED
    }
}
