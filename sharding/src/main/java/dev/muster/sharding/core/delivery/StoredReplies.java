package dev.muster.sharding.core.delivery;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.foundation.request.IdempotencyKey;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The stored replies of one entity to requests with an idempotency key. The oldest replies are evicted first.
 *
 * <p>A request whose reply was evicted would look new and run twice. To prevent that, this class keeps a watermark just
 * above the latest first-attempt time of any evicted key. An unknown key whose first attempt was before the watermark
 * may have been evicted.
 *
 * <p>Not thread safe; a {@link DeliveryState} owns it.
 */
@Pure
public final class StoredReplies {
    /** Eviction can skip up to this many keys from callers whose clocks are ahead. */
    private static final int MAX_EVICTION_CANDIDATES = 100;

    private final ReplyRetention retention;
    private final Map<String, StoredReply> repliesByKey = new LinkedHashMap<>();
    private long totalBytes;
    private long evictedBeforeMillis;

    public StoredReplies(ReplyRetention retention) {
        this.retention = retention;
    }

    /** Returns the stored reply for a key, or null if there is none or it has been evicted. */
    public @Nullable StoredReply find(IdempotencyKey key) {
        return repliesByKey.get(key.text());
    }

    /** Returns whether an unknown key is old enough that its reply may have been evicted. */
    public boolean mayHaveEvicted(IdempotencyKey key) {
        return key.firstTriedMillis() < evictedBeforeMillis;
    }

    /** Records that keys whose first attempt was before the given time may have been evicted. */
    void raiseEvictionWatermark(long watermarkMillis) {
        evictedBeforeMillis = Math.max(evictedBeforeMillis, watermarkMillis);
    }

    long evictedBeforeMillis() {
        return evictedBeforeMillis;
    }

    /** Adds a reply that has been stored, and evicts old replies to stay within the limits. */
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

    /**
     * Chooses the oldest reply, unless its key comes from a clock that is ahead. Evicting such a key would raise the
     * watermark into the future, and other callers' new keys would be rejected until their clocks caught up.
     */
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

    /** Returns all replies, oldest first. */
    List<StoredReply> allReplies() {
        return List.copyOf(repliesByKey.values());
    }

    int size() {
        return repliesByKey.size();
    }
}
