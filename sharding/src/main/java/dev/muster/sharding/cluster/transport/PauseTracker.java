package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.Admission;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.SettlementQueryKey;
import dev.muster.membership.wire.Pure;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Decides which tells of one sender are paused. A pause begins with a tell that was queued without room, and it ends
 * only when there is room again, never after a fixed time. The sender can be at most one window ahead of the credit
 * that announces the pause, so the excess stays bounded however slow the entity is.
 *
 * <p>Not thread safe; it is confined to an inbound stream.
 */
@Pure
final class PauseTracker {
    /** Beyond this number, the type is listed instead, so that the names fit in a credit. */
    private static final int MAX_STALLED_NAMES = 24;

    private final Function<RequestDelivery, Admission> admit;
    private final Predicate<MemoryUse> hasRoom;
    /** A sample tell for each entity that is full. */
    private final Map<EntityKey, RequestDelivery> fullEntities = new LinkedHashMap<>();
    /** A sample tell for each part of the budget that is full. */
    private final Map<MemoryUse, RequestDelivery> fullUses = new EnumMap<>(MemoryUse.class);

    /** A sample tell for each entity or type that is stalled, by its key in the pauses. */
    private final Map<EntityKey, RequestDelivery> stalled = new LinkedHashMap<>();

    private Pauses pauses = Pauses.NONE;
    private boolean isStale;

    /**
     * Creates a tracker without pauses.
     *
     * @param admit checks a tell against the current state of its entity
     * @param hasRoom checks the budget itself. A sample is not enough for that, because it has activated its entity.
     */
    PauseTracker(Function<RequestDelivery, Admission> admit, Predicate<MemoryUse> hasRoom) {
        this.admit = admit;
        this.hasRoom = hasRoom;
    }

    /** Records a tell that was queued without room. Returns whether this begins a pause. */
    boolean onExcessTell(RequestDelivery tell, Admission admission) {
        boolean isNew = switch (admission) {
            case ENTITY_FULL -> fullEntities.put(EntityKey.of(tell), sampleOf(tell)) == null;
            case QUEUES_FULL -> fullUses.put(MemoryUse.QUEUED, sampleOf(tell)) == null;
            case ACTIVATIONS_FULL -> fullUses.put(MemoryUse.ACTIVATIONS, sampleOf(tell)) == null;
            case ENTITY_STALLED, TYPE_STALLED -> onStalled(tell, admission);
            // A tell waits for memory at its entity. A pause would also stop those to the active entities.
            case ACCEPTED, TOO_LATE, MEMORY_FULL -> false;
        };
        isStale |= isNew;
        return isNew;
    }

    /** Tells that are already on their way can exhaust the room, and then their sender is paused too. */
    private boolean onStalled(RequestDelivery tell, Admission admission) {
        EntityKey entity = EntityKey.of(tell);
        boolean isByName = admission == Admission.ENTITY_STALLED
                && (stalled.size() < MAX_STALLED_NAMES || stalled.containsKey(entity.asStalled()));
        boolean isNew = stalled.put(isByName ? entity.asStalled() : entity.asStalledType(), sampleOf(tell)) == null;
        return (!hasRoom.test(MemoryUse.WAITING_TELLS) && fullEntities.put(entity, sampleOf(tell)) == null) || isNew;
    }

    private boolean needsNoPause(RequestDelivery sample) {
        Admission admission = admit.apply(sample);
        return admission == Admission.ACCEPTED || (admission.isStalled() && hasRoom.test(MemoryUse.WAITING_TELLS));
    }

    /** Ends the pauses for which there is room again. */
    void review() {
        isStale |= stalled.values().removeIf(sample -> !admit.apply(sample).isStalled());
        isStale |= fullEntities.values().removeIf(this::needsNoPause);
        isStale |= fullUses.entrySet().removeIf(full -> hasRoom.test(full.getKey()) && nodeAdmits(full.getValue()));
    }

    Pauses pauses() {
        if (isStale) {
            isStale = false;
            Set<EntityKey> listed = new LinkedHashSet<>(fullEntities.keySet());
            listed.addAll(stalled.keySet());
            pauses = fullUses.isEmpty() ? Pauses.of(listed) : Pauses.ALL_TELLS;
        }
        return pauses;
    }

    private boolean nodeAdmits(RequestDelivery sample) {
        Admission admission = admit.apply(sample);
        return admission != Admission.QUEUES_FULL && admission != Admission.ACTIVATIONS_FULL;
    }

    /** Drops the payload, which would stay in memory and might be too large to ever fit. */
    private static RequestDelivery sampleOf(RequestDelivery tell) {
        return new RequestDelivery(tell.entityType(), tell.entityId(), SettlementQueryKey.NO_REQUEST, tell.replyTo());
    }
}
