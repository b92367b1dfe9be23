package dev.muster.entities.lifecycle;

/**
 * An action that the {@link Lifecycle} requires of the entity's mailbox. Outputs are performed in order. One that names
 * a method of the lifecycle is always the last of its list, and its result is passed to that method. If user code fails
 * in any output, the rest are skipped and {@link Lifecycle#onHandlerFailed} follows.
 */
public enum Output {
    // For the current message.

    /** Runs its handler; then {@link Lifecycle#onInputHandled}. */
    HANDLE,
    /**
     * Like {@link #HANDLE}, for a dormant entity. {@link Lifecycle#revive} follows instead if it is a new outbox message,
     * which is stashed first in line, or if its handler's outputs have to wait for an active entity.
     */
    SERVE_READ,
    /** Keeps it until the entity is active or dormant. */
    STASH,
    /** Puts the input at the front of the queue, so that it runs first once the entity is active. */
    PUT_BACK,
    REFUSE_AS_STOPPED,
    /** Stashes a tell instead. */
    REFUSE_DURING_BACKOFF,
    REFUSE_WITHOUT_LEASE,
    /** Passes the result of a pipe on to a later activation. */
    DETACH_RESULT,

    // For the stash and the backlog.

    /** Keeps the tells that {@link Lifecycle#obstacle} lets wait; then {@link Lifecycle#onQueueRefused}. */
    REFUSE_QUEUED_AS_START_FAILED,
    /** The same, with another text for the callers. */
    REFUSE_QUEUED_AS_STOPPED,
    /** Passes each of them to {@link Lifecycle#receive} again. */
    REFUSE_QUEUED_DURING_BACKOFF,
    /** Drops the messages that the previous instance had arranged for itself. */
    CLEAR_QUEUE,

    // Starting.

    /** Counts the entity toward its type's capacity, which may evict another. */
    OCCUPY_CAPACITY,
    /** Then {@link Lifecycle#onRememberedListUpdated}. */
    ADD_TO_REMEMBERED,
    /** Runs the constructor; then {@link Lifecycle#onInstanceCreated} or {@link Lifecycle#onStartFailed}. */
    CREATE_INSTANCE,
    /** Takes the journal fence and loads the stored data; then {@link Lifecycle#onStoreResult}. */
    RECOVER,
    /** Restores the delivery state; then {@link Lifecycle#onRecovered}. */
    FINISH_RECOVERY,
    /** Answers the queued settlement queries and wake-ups; then {@link Lifecycle#onProbeAnswered}. */
    ANSWER_PROBES,
    /** Ends the recovery of an erased entity without running {@code onActivate}. */
    BECOME_DORMANT,
    /** Then {@link Lifecycle#onStartFailed} if it throws. */
    RUN_ON_ACTIVATE,
    /** The same for a dormant entity, whose timers are held. */
    PREPARE_FOR_QUERIES,
    /** Starts the held timers, and performs the outputs of the handler that has revived the entity, if any. */
    END_DORMANCY,
    /** Logs the store's failure; then {@link Lifecycle#onStartFailed}. */
    FAIL_START,
    /** Then {@link Lifecycle#onStartFailed}, after the messages that are already in the mailbox. */
    FAIL_START_WITHOUT_LEASE,

    // Working.

    /** Fires a due reminder and resends the outbox. */
    RUN_DUE_WORK,
    /** Makes the wake-up schedule repeat a wake-up whose work could not be done. */
    RETRY_WAKEUP_LATER,
    /** Applies a committed write to the instance, and releases its reply and side effects. */
    COMPLETE_WRITE,
    /** Ends the failure streak, and starts a write if deferred replies are waiting for one. */
    FINISH_INPUT,
    /** Fails the input whose write was rejected; then {@link Lifecycle#onHandlerFailed}. */
    FAIL_REJECTED_WRITE,
    /** Refuses the input whose write had not reached the store; then {@link Lifecycle#onHandlerFailed}. */
    REFUSE_UNSTARTED_WRITE,
    LOG_STORE_FAILURE,
    /** Fails the input whose write has an unknown outcome, because the store has failed. */
    FAIL_WRITE,
    /** The same, because the entity is being stopped. */
    ABANDON_WRITE,

    // Erasing.

    /** Then {@link Lifecycle#onStoreResult}. */
    ERASE_DATA,
    /** Ends the recovery of an entity whose erasure was interrupted, and leaves only the wake-up of its tombstone. */
    END_RESUMED_ERASURE,

    /** Then {@link Lifecycle#onRememberedListUpdated}. */
    ERASE_FROM_REMEMBERED,
    /** Replies, ends the failure streak, and leaves only the wake-up of the tombstone; then {@link Lifecycle#onErasureCompleted}. */
    COMPLETE_ERASURE,
    /** Drops what the shard keeps in memory about the entity's messages and replies. */
    FORGET_DELIVERY_PROGRESS,

    // Failing.

    RECORD_FAILURE,
    /** Then {@link Lifecycle#restartOrBackOff}, which sees the failure that was just recorded. */
    CHECK_BACKOFF,
    /** Sends {@link Input.Control#ACTIVATE} at the end of the backoff. */
    SCHEDULE_RESTART,
    /** Sends {@link Input.Control#RESUME_ERASURE} at the end of the backoff. */
    SCHEDULE_RESUMED_ERASURE,
    /** Sends {@link Input.Control#END_BACKOFF} at the end of the backoff. */
    SCHEDULE_END_OF_BACKOFF,
    /** Sends {@link Input.Control#CHECK_LEASE} after a fixed delay. */
    SCHEDULE_LEASE_CHECK,

    // Stopping.
    /** Sends {@link Input.Control#CHECK_DORMANCY} after a fixed delay. */
    SCHEDULE_DORMANCY_CHECK,
    /** Then {@link Lifecycle#onDormancyChecked}. */
    CHECK_DORMANCY,

    ABORT_LONG_RECOVERY,
    /** Then {@link Lifecycle#onEvictionConfirmed}, unless the entity has become busy. */
    CONFIRM_EVICTION,
    /** Asks the instance to finish its background work; then {@link Lifecycle#onDrainChecked} or {@link Lifecycle#onWorkAbandoned}. */
    DRAIN,
    /** Sends {@link Input.Control#PASSIVATE} again after a short delay. */
    RETRY_PASSIVATION_LATER,
    /** Limits how long the blocked requests may still wait. */
    START_GRACE_PERIOD,
    /** Starts a write if any progress is unstored; then {@link Lifecycle#onProgressChecked}. */
    STORE_DELIVERY_PROGRESS,
    /** Runs it, and starts a write for the replies that it gives. */
    RUN_ON_PASSIVATE,
    /** Then {@link Lifecycle#finishPassivation}, which sees whether the previous output has started a write. */
    CHECK_PASSIVATION,
    REMOVE_FROM_REMEMBERED,
    CLOSE_INSTANCE,
    RELEASE_CAPACITY
}
