package dev.muster.persistence.cassandra;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.Slices;
import dev.muster.persistence.cassandra.index.IndexEntry;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Caches the event index entries of recently read one-second buckets. Every parallel reader of an entity type needs all
 * entries of a bucket, so the readers of one node share the queries. A bucket is read only after it has been closed to
 * new entries, so cached entries never go stale. They contain no events, and so nothing that an erasure would have
 * to remove. Thread safe.
 */
final class IndexEntryCache {
    private static final int MAX_ENTRIES = 50_000;

    /** The minimum number of one-second buckets that stay cached, even if together they exceed the entry limit. */
    private static final int MIN_SECONDS = 32;

    record Key(String type, long second, Slices slices, boolean includesErasures) {}

    private static final class CacheEntry {
        final CompletableFuture<List<IndexEntry>> entries = new CompletableFuture<>();
        int weight;
        boolean isRemoved;
    }

    private final Function<Key, CompletableFuture<List<IndexEntry>>> query;

    @GuardedBy("this")
    private final Map<Key, CacheEntry> oldestFirst = new LinkedHashMap<>();

    @GuardedBy("this")
    private long totalWeight;

    IndexEntryCache(Function<Key, CompletableFuture<List<IndexEntry>>> query) {
        this.query = query;
    }

    CompletableFuture<List<IndexEntry>> get(Key key) {
        CacheEntry cached = new CacheEntry();
        synchronized (this) {
            CacheEntry existing = oldestFirst.get(key);
            if (existing != null && !existing.entries.isCompletedExceptionally()) {
                return existing.entries;
            }
            oldestFirst.put(key, cached);
        }
        return query.apply(key).whenComplete((entries, failure) -> {
            if (failure == null) {
                recordWeightAndEvict(cached, entries.size() + 1);
                cached.entries.complete(entries);
            } else {
                cached.entries.completeExceptionally(failure);
            }
        });
    }

    private synchronized void recordWeightAndEvict(CacheEntry cached, int weight) {
        if (cached.isRemoved) {
            return;
        }
        cached.weight = weight;
        totalWeight += weight;
        Iterator<CacheEntry> seconds = oldestFirst.values().iterator();
        while (totalWeight > MAX_ENTRIES && oldestFirst.size() > MIN_SECONDS) {
            CacheEntry oldest = seconds.next();
            seconds.remove();
            oldest.isRemoved = true;
            totalWeight -= oldest.weight;
        }
    }
}
