package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.BehaviorOutput;
import dev.muster.sharding.core.behavior.DeliveryTracker;
import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.core.behavior.WriteBlockedException;
import dev.muster.sharding.core.delivery.DeliveryRecord;
import dev.muster.sharding.core.storage.EntityStorage;
import dev.muster.sharding.foundation.codec.ReleaseMismatchException;
import dev.muster.sharding.foundation.codec.RolloutGuard;
import dev.muster.sharding.foundation.codec.TypeProtocol;
import dev.muster.sharding.foundation.observation.TraceContext;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes an entity's write before any output is performed, so that a failure to encode leaves no partial effects. */
final class WriteEncoder {
    private WriteEncoder() {}

    /** The instance whose write is encoded. */
    interface Writer extends EntityStorage.Instance {
        @Nullable
        ParkedRequests parkedIfPresent();

        /** Is called before events are applied for a write that may still be discarded. */
        void backUpState();
    }

    /**
     * Returns the encoded write for an output, or null if the output stores nothing. For an erasure, it only checks
     * that the entity can be erased now.
     *
     * @param isFromCaller whether the input being handled is an ask or a tell
     * @throws ReleaseMismatchException if some member could not read the stored data
     * @throws WriteBlockedException if pending outbox messages have to be delivered first
     */
    static EntityStorage.@Nullable EncodedWrite encode(
            BehaviorOutput effect,
            EntityTypeContext typeContext,
            EntityStorage storage,
            Writer instance,
            ActiveObservation observation,
            boolean isFromCaller) {
        typeContext.environment().checkEffect(effect);
        TypeProtocol protocol = typeContext.protocol();
        RolloutGuard rollout = typeContext.rollout();
        if (isFromCaller) {
            rollout.onCall();
        }
        EntityBehavior behavior = instance.behavior();
        if (effect instanceof BehaviorOutput.Persist persist) {
            List<Object> toApply = protocol.detachFromState(persist.events());
            return storage.persist(
                    persist.events(),
                    () -> prepareDeliveryChanges(typeContext, instance, observation, isFromCaller, toApply));
        }
        if (effect instanceof BehaviorOutput.Save save) {
            ReleaseGate.checkState(typeContext, save.state());
            return storage.save(
                    save.state(), () -> prepareFullDeliveryState(typeContext, instance, observation, isFromCaller));
        }
        if (effect instanceof BehaviorOutput.StoreDeliveryState) {
            return protocol.isDurable()
                    ? storage.save(
                            behavior.state(),
                            () -> prepareFullDeliveryState(typeContext, instance, observation, isFromCaller))
                    : storage.persist(
                            List.of(),
                            () -> prepareDeliveryChanges(typeContext, instance, observation, isFromCaller, List.of()));
        }
        DeliveryTracker tracker = instance.trackerIfPresent();
        if (effect instanceof BehaviorOutput.Erase
                && tracker != null
                && typeContext.environment().waitsForOutbox()) {
            ParkedRequests parked = instance.parkedIfPresent();
            if (parked != null) {
                parked.requireErasable();
            }
            tracker.requireErasable();
        }
        return null;
    }

    /**
     * Returns the changes to the delivery state that this write must store, after checking that all releases can read
     * them. Applies the events as late as possible.
     */
    private static DeliveryRecord prepareDeliveryChanges(
            EntityTypeContext typeContext,
            Writer instance,
            ActiveObservation observation,
            boolean isFromCaller,
            List<Object> events) {
        EntityBehavior behavior = instance.behavior();
        String trace = observation.beginWrite();
        if (!behavior.pendingDeliveryEntries().isEmpty()) {
            typeContext.requireJournalFence();
            trace = trace.isEmpty() || typeContext.features().supportsStoredTraces() ? trace : TraceContext.NONE;
        }
        DeliveryTracker tracker = behavior.pendingDeliveryEntries().isEmpty()
                ? instance.trackerIfPresent()
                : instance.getOrCreateTracker();
        if (tracker == null) {
            applyEvents(behavior, observation, events);
            return DeliveryRecord.EMPTY;
        }
        ReleaseGate.checkRequests(typeContext, behavior.pendingDeliveryEntries());
        Class<?> requestType = tracker.storedReplyRequestType();
        boolean mustCheckReply =
                requestType != null && typeContext.rollout().mayRefuseReply(typeContext.protocol(), requestType);
        if (mustCheckReply && !events.isEmpty()) { // The reply depends on the next state, so this check follows apply.
            instance.backUpState();
        }
        DeliveryRecord changes = tracker.prepareWrite(
                behavior,
                typeContext.environment().now(),
                isFromCaller,
                trace,
                () -> applyEvents(behavior, observation, events));
        if (mustCheckReply) {
            ReleaseGate.checkReply(typeContext, changes, requestType);
        }
        ParkedRequests parked = instance.parkedIfPresent();
        if (parked != null) {
            parked.addRepliesTo(tracker);
        }
        return tracker.pendingChanges();
    }

    private static void applyEvents(EntityBehavior behavior, ActiveObservation observation, List<Object> events) {
        if (!events.isEmpty()) {
            observation.runInScope(() -> {
                Throwable failure = behavior.applyPendingEvents(events);
                if (failure != null) {
                    throw new DeliveryTracker.WriteAbortedException(failure);
                }
                return events;
            });
        }
    }

    /**
     * Returns the whole delivery state including this write's changes, for a durable-state entity, which stores all of
     * it each time.
     */
    private static DeliveryRecord prepareFullDeliveryState(
            EntityTypeContext typeContext, Writer instance, ActiveObservation observation, boolean isFromCaller) {
        prepareDeliveryChanges(typeContext, instance, observation, isFromCaller, List.of());
        DeliveryTracker tracker = instance.trackerIfPresent();
        return tracker == null ? DeliveryRecord.EMPTY : tracker.snapshotAfterPendingWrite();
    }
}
