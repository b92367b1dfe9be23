package dev.muster.sharding.delivery;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.request.IdempotencyKey;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The answers that one entity has given to requests with a key. The oldest are forgotten first. As a forgotten key would look
 * new, it keeps the latest first try of those: a key that was tried first at that time or before, and is not there, may have been forgotten.
 *
 * <p>Not thread safe: a {@link DeliveryState} owns it.
 */
@Pure
public final class StoredReplies {
    /** So many keys from clocks that are ahead may be passed over when the oldest are forgotten. */
    private static final int MAX_EVICTION_CANDIDATES = 100;

    private final ReplyRetention retention;
    private final Map<String, StoredReply> repliesByKey = new LinkedHashMap<>();
    private long totalBytes;
    private long evictedBeforeMillis;

    /** An empty one. */
    public StoredReplies(ReplyRetention retention) {
        this.retention = retention;
    }

    /** The answer to the request with a key; null if there is none, or none any more. */
    public @Nullable StoredReply find(IdempotencyKey key) {
        return repliesByKey.get(key.text());
    }

    /** Whether the answer to a request that is not there may have been forgotten. */
    public boolean mayHaveEvicted(IdempotencyKey key) {
        return key.firstTriedMillis() < evictedBeforeMillis;
    }

    /** Takes that keys which were tried first before a time may have been forgotten. */
    void raiseEvictionWatermark(long watermarkMillis) {
        evictedBeforeMillis = Math.max(evictedBeforeMillis, watermarkMillis);
    }

    long evictedBeforeMillis() {
        return evictedBeforeMillis;
    }

    /** Takes one that is stored; the oldest may have to go. */
    void add(StoredReply storedReply) {
        StoredReply replaced = repliesByKey.remove(storedReply.key().text());
        totalBytes += storedReply.estimatedBytes() - (replaced == null ? 0 : replaced.estimatedBytes());
        repliesByKey.put(storedReply.key().text(), storedReply);
        removeExpired(storedReply.repliedAtMillis());
        while (isOverLimit()) {
            evict(chooseReplyToEvict());
        }
    }

    /** Drops the replies whose retention time has passed. */
    void removeExpired(long nowMillis) {
        long cutoffMillis = nowMillis - retention.maxAge().toMillis();
        while (!repliesByKey.isEmpty() && oldestReply().repliedAtMillis() < cutoffMillis) {
            evict(oldestReply());
        }
    }

    private StoredReply oldestReply() {
        return repliesByKey.values().iterator().next();
    }

    /** To forget a key from a clock that is ahead makes all new keys of others look forgotten until they have caught up, so it stays longer. */
    private StoredReply chooseReplyToEvict() {
        StoredReply oldest = oldestReply();
        if (oldest.key().firstTriedMillis() <= oldest.repliedAtMillis()) {
            return oldest;
        }
        return repliesByKey.values().stream()
                .limit(Math.min(MAX_EVICTION_CANDIDATES, repliesByKey.size() / 2))
                .min(Comparator.comparingLong(reply -> reply.key().firstTriedMillis()))
                .orElse(oldest);
    }

    private void evict(StoredReply storedReply) {
        repliesByKey.remove(storedReply.key().text());
        totalBytes -= storedReply.estimatedBytes();
        raiseEvictionWatermark(storedReply.key().firstTriedMillis() + 1);
    }

    private boolean isOverLimit() {
        return repliesByKey.size() > retention.maxReplies()
                || (totalBytes > ReplyRetention.MAX_BYTES && repliesByKey.size() > 1);
    }

    /** All that are there, the oldest first. */
    List<StoredReply> allReplies() {
        return List.copyOf(repliesByKey.values());
    }

    int size() {
        return repliesByKey.size();
    }
}
