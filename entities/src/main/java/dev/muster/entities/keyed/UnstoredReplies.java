package dev.muster.entities.keyed;

import dev.muster.entities.behavior.DeferredReplyQueue;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.RequestDelivery;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The final replies to requests whose entity failed before it could store them. The next instance stores those with an
 * idempotency key when it starts, and any other when the next copy arrives, instead of running the handler again.
 *
 * <p>There is one for each shard, because a failed write ends the activation. Thread safe.
 */
public final class UnstoredReplies {
    /** Covers the backoff of an outbox and an outage of the store. */
    private static final Duration RETENTION = Duration.ofHours(1);

    private final BiConsumer<Duration, Runnable> scheduler;
    private final Map<KeyedRequestId, Entry> entries = new ConcurrentHashMap<>();

    /** The entities whose erasure has failed, and may have committed. */
    private final Set<String> possiblyErased = ConcurrentHashMap.newKeySet();

    /** A reply, with a copy of its request that has no caller. */
    public record Entry(KeyedRequests.Original original, EncodedReply reply, RequestDelivery copy) {}

    public UnstoredReplies(BiConsumer<Duration, Runnable> scheduler) {
        this.scheduler = scheduler;
    }

    public void add(Entry entry) {
        KeyedRequestId id = entry.original().id();
        if (entries.size() < DeferredReplyQueue.MAX_KEYED) {
            entries.put(id, entry);
            scheduler.accept(RETENTION, () -> entries.remove(id));
        }
    }

    public KeyedRequests.@Nullable Original find(KeyedRequestId id) {
        Entry entry = entries.get(id);
        return entry == null ? null : entry.original();
    }

    /** Removes and returns a reply. Returns null if it has expired. */
    public @Nullable Entry take(KeyedRequestId id) {
        return entries.remove(id);
    }

    /** Removes and returns the replies to an entity's requests that have an idempotency key. */
    public List<Entry> takeForCallers(String entityId) {
        if (entries.isEmpty()) {
            return List.of();
        }
        List<Entry> taken = entries.values().stream()
                .filter(entry ->
                        entry.copy().isFromCaller() && entry.copy().entityId().equals(entityId))
                .sorted(Comparator.comparing(
                        entry -> entry.original().id().source().toString()))
                .toList();
        taken.forEach(entry -> entries.remove(entry.original().id()));
        return taken;
    }

    public void onErasureFailed(String entityId) {
        if (possiblyErased.add(entityId)) {
            scheduler.accept(RETENTION, () -> possiblyErased.remove(entityId));
        }
    }

    /** Drops the replies of an entity whose erasure turns out to have committed, so that a new one cannot store them. */
    public void onRecovered(String entityId, boolean isErased) {
        if (possiblyErased.remove(entityId) && isErased) {
            onErased(entityId);
        }
    }

    public void onErased(String entityId) {
        if (!entries.isEmpty()) {
            entries.keySet().removeIf(id -> id.entityId().equals(entityId));
        }
    }
}
