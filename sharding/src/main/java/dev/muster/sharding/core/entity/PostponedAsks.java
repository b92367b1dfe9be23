package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.SentAsks;
import dev.muster.sharding.foundation.request.RequestDelivery;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;

/**
 * The {@link SentAsks} of the inputs whose handlers will run again. There is one for each shard, because an entity may
 * be passivated or restarted in between. The entity also stores them for its next owner, except those of a caller's ask,
 * which can fail instead of moving. Thread safe, provided that only an entity's activation passes its inputs.
 */
final class PostponedAsks {
    private final LocalEntities entities;
    private final Map<Key, Entry> entries = new ConcurrentHashMap<>();

    private record Key(String entityId, Object rerunId) {}

    /** The id of the input's stored entry is present if that has all of these asks. */
    private record Entry(SentAsks asks, OptionalLong storedId, Cancellable expiry) {}

    PostponedAsks(LocalEntities entities) {
        this.entities = entities;
    }

    boolean hasAnyOf(String entityId) {
        return entries.keySet().stream().anyMatch(key -> key.entityId().equals(entityId));
    }

    /** Returns whether an earlier run of a request's handler has sent an ask. */
    boolean contains(RequestDelivery request) {
        return find(request) != null;
    }

    /** Returns whether the next owner would repeat such an ask. */
    boolean hasUnstored(RequestDelivery request) {
        Entry entry = find(request);
        return entry != null && entry.storedId().isEmpty();
    }

    private @Nullable Entry find(RequestDelivery request) {
        return entries.isEmpty() ? null : entries.get(new Key(request.entityId(), RequestTurn.rerunIdOf(request)));
    }

    void keep(Turn turn, SentAsks asks) {
        Key key = keyOf(turn);
        if (key != null) {
            Cancellable expiry = entities.scheduleOnce(turn.maxRerunDelay(), () -> entries.remove(key));
            Entry replaced = entries.put(key, new Entry(asks, OptionalLong.empty(), expiry));
            if (replaced != null) {
                replaced.expiry().cancel();
            }
        }
    }

    /** Has the entity store what {@link #keep} has kept. A tell that has stayed behind in a move must not follow late. */
    void store(Turn turn, SentAsks asks) {
        if (turn.isFromCaller()
                && (!turn.replyTo().isOneWay()
                        || turn.instance().mailbox().shard().isStopping())) {
            return;
        }
        Key key = keyOf(turn);
        OptionalLong id = turn.waitId();
        String text = key == null || id.isEmpty() ? null : asks.encode();
        if (text != null && ErasureOrder.tryStoreSentAsks(turn, id.getAsLong(), asks.storedText(), text)) {
            asks.onStored(text);
            entries.computeIfPresent(key, (same, entry) -> new Entry(asks, id, entry.expiry()));
        }
    }

    /** Returns the asks of the earlier runs for a turn's input, on this owner or on an earlier one. */
    @Nullable
    SentAsks take(Turn turn) {
        Key key = entries.isEmpty() ? null : keyOf(turn);
        Entry entry = key == null ? null : entries.remove(key);
        if (entry != null) {
            entry.expiry().cancel();
            return entry.asks();
        }
        String stored = ErasureOrder.findSentAsks(turn);
        return stored.isEmpty() || belongsToEqualInput(turn) ? null : SentAsks.decode(stored);
    }

    private boolean belongsToEqualInput(Turn turn) {
        String entityId = turn.instance().mailbox().entityId();
        OptionalLong id = turn.waitId();
        return entries.entrySet().stream()
                .anyMatch(entry -> entry.getKey().entityId().equals(entityId)
                        && entry.getValue().storedId().equals(id));
    }

    private static @Nullable Key keyOf(Turn turn) {
        Object rerunId = turn.rerunId();
        return rerunId == null ? null : new Key(turn.instance().mailbox().entityId(), rerunId);
    }
}
