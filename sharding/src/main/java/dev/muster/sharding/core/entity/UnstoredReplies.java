package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.DeferredReplyQueue;
import dev.muster.sharding.foundation.request.DeliveryKey;
import dev.muster.sharding.foundation.request.EncodedReply;
import dev.muster.sharding.foundation.request.RequestDelivery;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The deferred replies whose work has succeeded, but whose entity failed before it could store them. The next copy of
 * such a request makes the new instance store the reply, instead of running the handler again.
 *
 * <p>There is one for each shard, because a failed write ends the activation. Thread safe.
 */
final class UnstoredReplies {
    /** Covers the backoff of an outbox and a short outage of the store. */
    private static final Duration RETENTION = Duration.ofMinutes(10);

    private final LocalEntities entities;
    private final Map<KeyedRequestId, Entry> entries = new ConcurrentHashMap<>();

    /** The entities whose erasure has failed, and may have committed. */
    private final Set<String> possiblyErased = ConcurrentHashMap.newKeySet();

    record Entry(KeyedRequestId id, @Nullable DeliveryKey key, Class<?> requestType, EncodedReply reply) {}

    UnstoredReplies(LocalEntities entities) {
        this.entities = entities;
    }

    void add(Entry entry) {
        KeyedRequestId id = entry.id();
        if (entries.size() < DeferredReplyQueue.MAX_KEYED) {
            entries.put(id, entry);
            entities.scheduleOnce(RETENTION, () -> entries.remove(id));
        }
    }

    /** Removes and returns the reply for a request's key, if there is one. */
    @Nullable
    Entry take(RequestDelivery delivery) {
        KeyedRequestId id = entries.isEmpty() ? null : KeyedRequestId.of(delivery);
        return id == null ? null : entries.remove(id);
    }

    void onErasureFailed(String entityId) {
        if (possiblyErased.add(entityId)) {
            entities.scheduleOnce(RETENTION, () -> possiblyErased.remove(entityId));
        }
    }

    /** Drops the replies of an entity whose erasure turns out to have committed, so that a new one cannot store them. */
    void onRecovered(String entityId, boolean isErased) {
        if (possiblyErased.remove(entityId) && isErased) {
            onErased(entityId);
        }
    }

    void onErased(String entityId) {
        if (!entries.isEmpty()) {
            entries.keySet().removeIf(id -> id.entityId().equals(entityId));
        }
    }
}
