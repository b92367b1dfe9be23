package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.membership.marker.GuardedBy;
import java.util.HashMap;
import java.util.Map;

/**
 * Lets a few small asks to each entity into a stream that other entities have filled. A sender can outrun the network,
 * so its stream can be full before the receiver has paused anything. Thread safe.
 */
final class SpareSlots {
    private static final int PER_ENTITY = 4;
    private static final int MAX_ENTITIES = 256;
    private static final int MAX_REQUEST_BYTES = 1 << 10;

    @GuardedBy("this")
    private final Map<EntityKey, Integer> takenByEntity = new HashMap<>();

    @GuardedBy("this")
    private long renewAt;

    /**
     * Takes a slot, if the request qualifies and its entity has one left. The slots are renewed when the queue in which
     * the first was taken has been sent.
     *
     * @param removedCount how many requests have ever left the stream's queue
     */
    synchronized boolean tryTake(RequestDelivery delivery, long removedCount, int queuedCount) {
        if (delivery.expiringAsk() == null || delivery.estimatedBytes() > MAX_REQUEST_BYTES) {
            return false;
        }
        if (removedCount >= renewAt) {
            takenByEntity.clear();
            renewAt = removedCount + Math.max(1, queuedCount);
        }
        EntityKey entity = EntityKey.of(delivery);
        int taken = takenByEntity.getOrDefault(entity, 0);
        if (taken == PER_ENTITY || (taken == 0 && takenByEntity.size() == MAX_ENTITIES)) {
            return false;
        }
        takenByEntity.put(entity, taken + 1);
        return true;
    }
}
