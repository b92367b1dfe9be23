package dev.muster.entities.entity;

import dev.muster.entities.behavior.StartWork;
import dev.muster.entities.foundation.observation.TraceContext;
import dev.muster.entities.lifecycle.Input;
import org.jspecify.annotations.Nullable;

/**
 * A message on its way from an entity's mailbox to its handler. At each step, the input determines how it is treated,
 * so the queues and the {@link Activation} do not test its class. The defaults are those of an {@link InternalInput},
 * and a {@link RequestInput} overrides them.
 */
abstract class EntityInput extends QueuedInput {
    /** Why an input is not handled. */
    enum Refusal {
        QUEUE_FULL,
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

    /** Every input of an entity has been created by its activation. */
    static EntityInput of(QueuedInput input) {
        return (EntityInput) input;
    }

    final void queueOrRefuse(EntityMailbox mailbox) {
        if (!mailbox.tryQueue(this)) {
            refuse(mailbox, Refusal.QUEUE_FULL, null);
        }
    }

    /** Returns the message as it was sent. */
    abstract Object message();

    /** Returns how the lifecycle treats the input. A read counts as a call. */
    abstract Input kind();

    /** Like {@link #kind}, and also recognizes reads. That costs more, and matters only before the entity is active. */
    Input exactKind(LocalEntities entities) {
        return kind();
    }

    /** Is called when the input leaves the mailbox. Returns true if it has been dealt with, without an instance. */
    abstract boolean tryEndOnArrival(EntityMailbox mailbox);

    /** Starts the recovery of an instance that was created for this input. */
    void startRecovery(EntityInstance instance) {
        instance.recover(TraceContext.NONE);
    }

    DormantResult offerToDormant(EntityInstance instance) {
        return DormantResult.HANDLE;
    }

    /** Returns whether a dormant entity has to run {@code onActivate} before it handles the input. */
    boolean needsOnActivate() {
        return false;
    }

    /** Returns whether the input is {@link StartWork}. Is called once, before {@link #handle}. */
    boolean claimStartWork(StartWork startWork) {
        return message() instanceof FeatureInput feature && feature.isStartWork();
    }

    /** Is called when the input is next. Returns false if it now waits behind a blocked one, or was too late. */
    boolean tryStart(EntityMailbox mailbox) {
        return true;
    }

    /**
     * Handles the input, which may start a {@link Turn}.
     *
     * @throws EntityFailure if the entity has to restart
     */
    abstract void handle(EntityInstance instance);

    /** Is called instead of {@link #handle}. An input whose sender would not learn of the refusal may wait instead. */
    abstract void refuse(EntityMailbox mailbox, Refusal refusal, @Nullable Throwable cause);

    /** Returns whether this is a request from another entity of the same shard. */
    boolean isFromSibling() {
        return false;
    }
}
