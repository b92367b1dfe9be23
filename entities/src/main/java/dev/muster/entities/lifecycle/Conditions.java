package dev.muster.entities.lifecycle;

/**
 * The facts outside the {@link Lifecycle} on which its decisions depend. No method has a side effect. They are read on
 * demand, because the common transitions need almost none of them.
 */
public interface Conditions {
    boolean hasLease();

    /** Returns whether the application has overridden {@code onPassivate}. */
    boolean hasOnPassivate();

    /** Returns whether the entity's type is remembered, so that its entities restart without a request. */
    boolean isRemembered();

    /** Returns whether the shard is being handed off, so that only requests may still start an entity. */
    boolean isShardStopping();

    /** Returns whether the shard has stopped, so that its entities must do nothing more. */
    boolean isShardStopped();

    boolean isPastStopDeadline();

    /** Returns false while earlier failures delay the next start. They delay no hand-off, and a tell only once. */
    boolean canRestart();

    /** Returns whether any request or poll is waiting in the stash or the backlog. */
    boolean hasQueuedRequests();

    /** Returns whether an input that is waiting there {@linkplain Lifecycle#requiresActivation needs a handler}. */
    boolean hasQueuedWork();

    /** Returns whether such an input {@linkplain Lifecycle#revives activates even an erased entity}. */
    boolean hasQueuedCommands();

    /** Returns whether the result of an earlier instance's pipe is waiting in the stash. */
    boolean hasEarlierResults();

    /** Returns whether a request is blocked until stored messages have been delivered. */
    boolean hasBacklog();
}
