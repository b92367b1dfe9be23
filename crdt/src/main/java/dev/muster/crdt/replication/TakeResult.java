package dev.muster.crdt.replication;

/**
 * The result of a request to take an amount from a bounded counter.
 *
 * @param requestId the ID that the caller assigned to the request
 * @param status how the request ended
 * @param rights the rights that this node held at that point
 */
public record TakeResult(long requestId, Status status, long rights) {
    /** The ways in which a take can end. */
    public enum Status {
        /** The amount was subtracted. */
        TAKEN,
        /** The counter's value is less than the amount. */
        INSUFFICIENT_VALUE,
        /** Enough rights did not arrive before the timeout. */
        RIGHTS_NOT_RECEIVED
    }
}
