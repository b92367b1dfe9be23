package dev.muster.sharding;

/**
 * A kind of fault that an {@code ApplicationKit} can inject. Each one can also happen in production, so a correct
 * application tolerates all of them. Later versions may add constants.
 */
public enum InjectedFault {
    /** A node crashes just as a request arrives. Its entities lose everything that they have not stored. */
    CRASH,
    /** A node crashes while one of its entities writes, and the write is lost. */
    CRASH_BEFORE_COMMIT,
    /** A node crashes after a write has committed, but before the entity has replied or sent anything. */
    CRASH_AFTER_COMMIT,
    /** A read or write fails, and the store is unchanged. */
    STORE_FAILURE,
    /** A write commits, but the store reports a failure, as after a timeout. */
    UNKNOWN_WRITE_OUTCOME,
    /** A tell, an ask or an attempt to deliver an outbox message never arrives. */
    LOST_REQUEST,
    /** A request is handled, but its reply never arrives. */
    LOST_REPLY,
    /** An outbox message or a consumer's event is delivered a second time. */
    REDELIVERY,
    /** A message or a store operation takes up to eight seconds. Later ones on the same path wait behind it. */
    DELAY,
    /** An entity is passivated before its idle time is over, as when its type is at capacity. */
    PASSIVATION,
    /** A shard moves gracefully: all its entities are passivated, and requests wait for the new owner. */
    HAND_OFF,
    /** All nodes crash at once and restart on the same store. */
    FULL_RESTART,
    /** A workflow's call to an external service, or a consumer's function, succeeds but appears to have failed. */
    LOST_CALL_RESULT,
    /** All nodes stop and restart with the application's next release, if the test has declared one. */
    NEXT_RELEASE,
    /**
     * A node stops running for up to 16 seconds, as a request arrives or with a write in flight. After a long pause its
     * lease has expired, and it may resume when another node already owns its entities.
     */
    PAUSE,
    /**
     * A node's lease expires while it keeps running, for example between the start and the end of a handler. It gets a
     * new lease within seven seconds, or else another node takes over its entities and it shuts down later.
     */
    LOST_LEASE,
    /**
     * The store reports a failure for a write that reaches it up to eight seconds later. The write then commits, unless
     * its entity has been loaded again in the meantime.
     */
    LATE_COMMIT
}
