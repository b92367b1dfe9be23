package dev.muster.entities.entity;

import dev.muster.entities.behavior.SentAsks;
import dev.muster.entities.foundation.request.RequestDelivery;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;

/**
 * The {@link SentAsks} of the inputs whose handlers will run again. There is one for each shard, because an entity may
 * be passivated or restarted in between. A tell or a pipe's result takes them along to the next owner. Those of a message
 * or a reminder are stored with the entity, and an ask stays behind. Thread safe, provided that only one thread at a time
 * passes an input.
 */
public final class PostponedAsks {
    private final LocalEntities entities;
    private final Map<Key, Entry> entries = new ConcurrentHashMap<>();

    private record Key(String entityId, Object rerunId) {}

    private record Entry(SentAsks asks, Cancellable expiry) {}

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

    /** Returns the request as the next owner must get it, or null if it has to stay, because its asks cannot follow. */
    @Nullable
    RequestDelivery prepareMove(RequestDelivery request) {
        Entry entry = request.isFromCaller() ? find(request) : null;
        if (entry == null) {
            return request;
        }
        String asks = request.isTell() ? entry.asks().encode() : null;
        if (asks == null) {
            entry.asks().leaveBehind();
            return null;
        }
        return request.withSentAsks(asks);
    }

    /** Adds the asks of an input that continues as a tell, if it has any that can follow. */
    public RequestDelivery attach(Object rerunId, RequestDelivery tell) {
        Entry entry = entries.get(new Key(tell.entityId(), rerunId));
        String asks = entry == null ? null : entry.asks().encode();
        return asks == null ? tell : tell.withSentAsks(asks);
    }

    private @Nullable Entry find(RequestDelivery request) {
        return entries.isEmpty() ? null : entries.get(new Key(request.entityId(), RequestTurn.rerunIdOf(request)));
    }

    void keep(Turn turn, SentAsks asks) {
        Key key = keyOf(turn);
        if (key != null) {
            EntityMailbox holder = turn.isFromCaller() && turn.replyTo().isOneWay()
                    ? turn.instance().mailbox()
                    : null;
            Entry replaced = entries.put(key, new Entry(asks, expireLater(key, turn.maxRerunDelay(), holder)));
            if (replaced != null) {
                replaced.expiry().cancel();
            }
        }
    }

    /** A tell can wait for longer than any delay, so its asks stay while its mailbox has requests. */
    private Cancellable expireLater(Key key, Duration delay, @Nullable EntityMailbox holder) {
        return entities.scheduleOnce(
                delay,
                () -> entries.computeIfPresent(
                        key,
                        (same, entry) -> holder != null && holder.waitingRequests() > 0
                                ? new Entry(entry.asks(), expireLater(key, delay, holder))
                                : null));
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
        String stored = turn.asksOfEarlierOwner();
        return stored.isEmpty() ? null : SentAsks.decode(stored);
    }

    private static @Nullable Key keyOf(Turn turn) {
        Object rerunId = turn.rerunId();
        return rerunId == null ? null : new Key(turn.instance().mailbox().entityId(), rerunId);
    }
}
