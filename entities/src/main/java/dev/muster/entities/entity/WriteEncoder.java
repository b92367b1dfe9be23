package dev.muster.entities.entity;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.foundation.observation.TraceContext;
import dev.muster.entities.storage.EntityStorage;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.sharding.RequestContext;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Encodes a turn's write before any output is performed, so that a failure to encode leaves no partial effects. */
final class WriteEncoder {
    private WriteEncoder() {}

    /**
     * Returns the encoded write, or null if the turn stores nothing. An erasure leaves its changes with the tracker.
     *
     * @throws ReleaseMismatchException if a release that has to read the stored data could not
     */
    static EntityStorage.@Nullable EncodedWrite encode(Turn turn) {
        EntityInstance instance = turn.instance();
        EntityTypeContext typeContext = instance.typeContext();
        EntityStorage storage = instance.storage();
        BehaviorOutput effect = Objects.requireNonNull(turn.effect());
        typeContext.environment().checkEffect(effect);
        if (turn.isFromCaller()) {
            typeContext.rollout().onCall();
        }
        if (effect instanceof BehaviorOutput.Persist persist) {

            List<Object> toApply = typeContext.protocol().detachFromState(persist.events());
            RequestContext stored = turn.context().isEmpty()
                    ? turn.context()
                    : turn.context().only(instance.behavior().handlers().storedContextKeys());
            return storage.persist(persist.events(), stored, () -> prepareDeliveryChanges(turn, toApply));
        }
        if (effect instanceof BehaviorOutput.Save save) {
            return storage.save(save.state(), () -> prepareFullDeliveryState(turn));
        }
        if (effect instanceof BehaviorOutput.Erase || Tombstone.encodes(turn)) {
            prepareRemains(turn);
            return effect instanceof BehaviorOutput.Erase ? null : Tombstone.encode(turn);
        }
        if (effect instanceof BehaviorOutput.StoreDeliveryState) {
            return typeContext.protocol().isDurable()
                    ? storage.saveUnchanged(instance.behavior().state(), () -> prepareFullDeliveryState(turn))
                    : storage.persist(List.of(), RequestContext.empty(), () -> prepareDeliveryChanges(turn, List.of()));
        }
        return null;
    }

    /**
     * Returns the changes to the delivery state that this write must store, after checking that all releases can read
     * them.
     */
    private static DeliveryRecord prepareDeliveryChanges(Turn turn, List<Object> events) {
        EntityInstance instance = turn.instance();
        EntityTypeContext typeContext = instance.typeContext();
        EntityBehavior behavior = instance.behavior();

        String trace = turn.observation().beginWrite();
        DeliveryTracker tracker = behavior.pendingDeliveryEntries().isEmpty()
                ? instance.trackerIfPresent()
                : instance.getOrCreateTracker();
        if (tracker == null) {
            applyEvents(turn, events);
            return DeliveryRecord.EMPTY;
        }
        ReleaseGate.checkRequests(typeContext, behavior.pendingDeliveryEntries());
        DeliveryRecord changes =
                tracker.prepareWrite(behavior, typeContext.environment().now(), trace, () -> applyEvents(turn, events));
        ReleaseGate.checkReply(typeContext, changes, tracker.storedReplyRequestType());
        Class<?> handledType = turn.handledType();
        if (tracker.overfillsOutbox() && handledType != null) {
            instance.mailbox().entities().backPressure().onOutboxOverfilled(handledType);
        }
        instance.prepareFeatures(turn, tracker);
        return tracker.pendingChanges();
    }

    /** Prepares the changes that a tombstone has to include. */
    private static void prepareRemains(Turn turn) {
        EntityInstance instance = turn.instance();
        DeliveryTracker tracker = instance.trackerIfPresent();
        if (tracker == null) {
            return;
        }
        tracker.prepareWrite(
                instance.behavior(), instance.typeContext().environment().now(), TraceContext.NONE, () -> {});
        if (turn.effect() instanceof BehaviorOutput.Erase) {
            tracker.answerDeferredMessages(instance.behavior());
            instance.prepareFeatures(turn, tracker);
        }
    }

    private static void applyEvents(Turn turn, List<Object> events) {
        if (!events.isEmpty()) {
            turn.observation().runInScope(() -> {
                EntityBehavior behavior = turn.instance().behavior();
                Throwable failure = turn.context().isEmpty() // A replay has no context either.
                        ? behavior.applyPendingEvents(events)
                        : RequestContext.empty()
                                .<@Nullable Throwable>runAsCurrent(() -> behavior.applyPendingEvents(events));
                if (failure != null) {
                    throw new DeliveryTracker.WriteAbortedException(failure);
                }
                return events;
            });
        }
    }

    /** A durable-state entity stores its whole delivery state with each write. */
    private static DeliveryRecord prepareFullDeliveryState(Turn turn) {
        prepareDeliveryChanges(turn, List.of());
        DeliveryTracker tracker = turn.instance().trackerIfPresent();
        return tracker == null ? DeliveryRecord.EMPTY : tracker.snapshotAfterPendingWrite();
    }
}
