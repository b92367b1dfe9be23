package dev.muster.entities.delivery;

import dev.muster.membership.retry.Backoff;
import dev.muster.membership.wire.Pure;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Brings forward the wake-ups of a shard's entities that the store has stopped. They take turns as the probe, so that
 * the attempts do not multiply as work falls due during an outage. Once one gets past the store, all are due. Not thread
 * safe.
 */
@Pure
final class WakeupsAwaitingStore {
    private final WakeupSchedule schedule;
    private final Set<String> waitingIds = new LinkedHashSet<>();

    /** The entities whose stored time may be later than the one in the schedule. */
    private final Set<String> advancedIds = new HashSet<>();

    private @Nullable String probeId;

    WakeupsAwaitingStore(WakeupSchedule schedule) {
        this.schedule = schedule;
    }

    void onStoreFailed(String entityId, long nowMillis) {
        waitingIds.remove(entityId);
        // An entity with a later wake-up had no work in progress.
        if (entityId.equals(probeId) || schedule.covers(entityId, nowMillis + InterruptedCalls.HORIZON_MILLIS)) {
            waitingIds.add(entityId);
        }
        if (!waitingIds.isEmpty() && (probeId == null || probeId.equals(entityId))) {
            probeId = waitingIds.iterator().next();
            advance(probeId, nowMillis + Backoff.MAX_STORE_DELAY.toMillis());
        }
    }

    /** Is called when an entity has done its work, or has failed for another reason. */
    void onStoreReached(String entityId, long nowMillis) {
        if (waitingIds.remove(entityId)) {
            waitingIds.forEach(id -> advance(id, nowMillis));
            waitingIds.clear();
            probeId = null;
        }
    }

    /** Returns whether an entity's time was brought forward only in memory. The caller then has to store one. */
    boolean takeUnstored(String entityId) {
        return advancedIds.remove(entityId);
    }

    private void advance(String entityId, long wakeupMillis) {
        if (schedule.register(entityId, wakeupMillis)) {
            advancedIds.add(entityId);
        }
    }
}
