package dev.muster.entities.entity;

import dev.muster.entities.behavior.StartWork;
import dev.muster.entities.foundation.observation.TraceContext;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.keyed.KeyedRequestId;
import dev.muster.entities.lifecycle.Input;
import dev.muster.entities.queue.RequestQueue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A message on its way from an entity's mailbox to its handler. At each step, the input determines how it is treated,
 * so the queues and the {@link Activation} do not test its class. The defaults are those of an {@link InternalInput},
 * and a {@link RequestInput} overrides them. Both are the mailbox's own list nodes, so they cost no further allocation.
 */
interface EntityInput extends RequestQueue.Input {
    /** Why an input is not handled. */
    enum Refusal {
        STASH_FULL,
        STOPPED,
        /** An earlier write is waiting for the store. */
        STORE_FAILED,
        BACKING_OFF,
        /** The entity cannot start until its node has a lease. */
        AWAITING_LEASE,
        /** The entity has started, but its node has no lease now. */
        LEASE_LOST,
        /** The only refusal that has a cause. */
        START_FAILED
    }

    /** The result of {@link #offerToDormant}. */
    enum DormantResult {
        /** The input is handled as by an active entity. */
        HANDLE,
        ANSWERED,
        /** The input is back at the head of the queue, and waits for the entity to be revived. */
        REVIVE
    }

    /** Returns the message as it was sent. */
    Object message();

    /** Returns how the lifecycle treats the input. A read counts as a call. */
    Input kind();

    /** Like {@link #kind}, and also recognizes reads. That costs more, and matters only before the entity is active. */
    default Input exactKind(LocalEntities entities) {
        return kind();
    }

    /** Returns the memory that is charged while the input waits, or 0 if it counts toward no limit of the queues. */
    default int estimatedBytes() {
        return 0;
    }

    /** Is called when the input leaves the mailbox. Returns true if it has been dealt with, without an instance. */
    boolean tryEndOnArrival(EntityMailbox mailbox);

    @Override
    default @Nullable RequestDelivery request() {
        return null;
    }

    /** Lets {@code tryTake} answer the input or take it over, if it has a sender. Returns whether that has happened. */
    default boolean offerTo(Predicate<RequestDelivery> tryTake) {
        RequestDelivery request = request();
        return request != null && tryTake.test(request);
    }

    /** Starts the recovery of an instance that was created for this input. */
    default void startRecovery(EntityInstance instance) {
        instance.recover(TraceContext.NONE);
    }

    default DormantResult offerToDormant(EntityInstance instance) {
        return DormantResult.HANDLE;
    }

    /** Returns whether a dormant entity has to run {@code onActivate} before it handles the input. */
    default boolean needsOnActivate() {
        return false;
    }

    /** Returns whether the input may be handled while earlier ones wait for their {@link Commit}. */
    default boolean canShareCommit() {
        return false;
    }

    /** Returns whether the instance has to read or write its archive of replies before it can handle the input. */
    default boolean mustWaitForArchive(EntityInstance instance) {
        return false;
    }

    /** Returns what identifies the copies of the input, or null if they cannot be recognized. */
    default @Nullable KeyedRequestId keyedId() {
        return null;
    }

    /** Returns whether the input is {@link StartWork}. Is called once, before {@link #handle}. */
    default boolean claimStartWork(StartWork startWork) {
        return message() instanceof FeatureInput feature && feature.isStartWork();
    }

    /** Is called when the input is next. Returns false if it now waits behind a blocked one, or was too late. */
    default boolean tryStart(EntityMailbox mailbox) {
        return true;
    }

    /**
     * Handles the input, which may start a {@link Turn}.
     *
     * @throws EntityFailure if the entity has to restart
     */
    void handle(EntityInstance instance);

    /** Is called instead of {@link #handle}. An input whose sender would not learn of the refusal may wait instead. */
    void refuse(EntityMailbox mailbox, Refusal refusal, @Nullable Throwable cause);

    /** Returns whether this is a request from another entity of the same shard. */
    default boolean isFromSibling() {
        return false;
    }
}
