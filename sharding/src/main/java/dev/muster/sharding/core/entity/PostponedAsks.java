package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.SentAsks;
import dev.muster.sharding.foundation.request.RequestDelivery;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;

/**
 * The {@link SentAsks} of the inputs whose handlers will run again. There is one for each shard, because an entity may
 * be passivated or restarted in between. Thread safe, provided that only an entity's activation passes its inputs.
 */
final class PostponedAsks {
    private final LocalEntities entities;
    private final Map<Key, Entry> entries = new ConcurrentHashMap<>();

    private record Key(String entityId, Object rerunId) {}

    private record Entry(SentAsks asks, Cancellable expiry) {}

    PostponedAsks(LocalEntities entities) {
        this.entities = entities;
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    boolean hasAnyOf(String entityId) {
        return entries.keySet().stream().anyMatch(key -> key.entityId().equals(entityId));
    }

    /** Returns whether an earlier run of a request's handler has sent an ask. */
    boolean contains(RequestDelivery request) {
        return !entries.isEmpty() && entries.containsKey(new Key(request.entityId(), RequestTurn.rerunIdOf(request)));
    }

    void put(String entityId, Object rerunId, SentAsks asks, Duration retention) {
        Key key = new Key(entityId, rerunId);
        Entry replaced = entries.put(key, new Entry(asks, entities.scheduleOnce(retention, () -> entries.remove(key))));
        if (replaced != null) {
            replaced.expiry().cancel();
        }
    }

    @Nullable
    SentAsks take(String entityId, Object rerunId) {
        Entry entry = entries.remove(new Key(entityId, rerunId));
        if (entry == null) {
            return null;
        }
        entry.expiry().cancel();
        return entry.asks();
    }
}
