package dev.muster.sharding.entity;

import dev.muster.sharding.behavior.BehaviorOutput;
import dev.muster.sharding.behavior.DeliveryTracker;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.WriteBlockedException;
import dev.muster.sharding.codec.ReleaseMismatchException;
import dev.muster.sharding.codec.RolloutGuard;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.delivery.DeliveryRecord;
import dev.muster.sharding.observation.TraceContext;
import dev.muster.sharding.storage.EntityStorage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes what an entity wants to write, so that nothing has been done when that is not possible. */
final class WriteEncoder {
    private WriteEncoder() {}

    /**
     * What writes the effect; null if it is no write.
     *
     * @param isFromCaller whether the input being handled is an ask or a tell
     * @throws ReleaseMismatchException when not all members could read what would be stored
     * @throws WriteBlockedException when stored messages have to be delivered first
     */
    static EntityStorage.@Nullable EncodedWrite encode(
            BehaviorOutput effect,
            EntityTypeContext typeContext,
            EntityStorage storage,
            EntityStorage.Instance instance,
            ActiveObservation observation,
            boolean isFromCaller) {
        TypeProtocol protocol = typeContext.protocol();
        RolloutGuard rollout = typeContext.rollout();
        EntityBehavior behavior = instance.behavior();
        if (effect instanceof BehaviorOutput.Persist persist) {
            List<Object> events = rollout.roundTripEvents(protocol, persist.events());
            if (!events.equals(persist.events())) {
                behavior.replacePendingEvents(events);
            }
            return storage.persist(
                    events, () -> prepareDeliveryChanges(typeContext, instance, observation, isFromCaller));
        }
        if (effect instanceof BehaviorOutput.Save save) {
            Object state = rollout.roundTripState(protocol, save.state());
            if (!state.equals(save.state())) {
                behavior.replacePendingState(state);
            }
            return storage.save(
                    state, () -> prepareFullDeliveryState(typeContext, instance, observation, isFromCaller));
        }
        if (effect instanceof BehaviorOutput.StoreDeliveryState) {
            return protocol.isDurable()
                    ? storage.save(
                            behavior.state(),
                            () -> prepareFullDeliveryState(typeContext, instance, observation, isFromCaller))
                    : storage.persist(
                            List.of(), () -> prepareDeliveryChanges(typeContext, instance, observation, isFromCaller));
        }
        DeliveryTracker tracker = instance.trackerIfPresent();
        if (effect instanceof BehaviorOutput.Erase && tracker != null) {
            tracker.requireErasable();
        }
        return null;
    }

    /** What else is to be remembered from this write on. */
    private static DeliveryRecord prepareDeliveryChanges(
            EntityTypeContext typeContext,
            EntityStorage.Instance instance,
            ActiveObservation observation,
            boolean isFromCaller) {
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
            return DeliveryRecord.EMPTY;
        }
        ReleaseGate.checkRequests(typeContext, behavior.pendingDeliveryEntries());
        DeliveryRecord changes = tracker.prepareWrite(
                behavior,
                typeContext.environment().now(),
                typeContext.features().supportsOutboxAndReminders(),
                isFromCaller,
                trace);
        ReleaseGate.checkReply(typeContext, changes, tracker.storedReplyRequestType());
        return changes;
    }

    /** The same with all that was remembered before. */
    private static DeliveryRecord prepareFullDeliveryState(
            EntityTypeContext typeContext,
            EntityStorage.Instance instance,
            ActiveObservation observation,
            boolean isFromCaller) {
        prepareDeliveryChanges(typeContext, instance, observation, isFromCaller);
        DeliveryTracker tracker = instance.trackerIfPresent();
        return tracker == null ? DeliveryRecord.EMPTY : tracker.snapshotAfterPendingWrite();
    }
}
