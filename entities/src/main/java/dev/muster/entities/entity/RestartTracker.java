package dev.muster.entities.entity;

import dev.muster.sharding.RestartBackoff;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the recent failures of the entities of one type on this node, to compute their restart backoff. The records
 * outlive the failed instances. The map is bounded: when it is full, further entities restart without a backoff. Thread
 * safe.
 */
public final class RestartTracker {
    static final int MAX_TRACKED_ENTITIES = 100_000;

    private static final int MIN_FAILURES_BETWEEN_CLEANUPS = 1000;

    private final RestartBackoff backoff;
    private final Map<String, FailureStreak> streaks = new ConcurrentHashMap<>();

    /** Why the last start has failed, for those of the entities whose data needs a newer release. */
    private final Map<String, String> unreadReasons = new ConcurrentHashMap<>();

    private final AtomicInteger failuresSinceCleanup = new AtomicInteger();

    RestartTracker(RestartBackoff backoff) {
        this.backoff = backoff;
    }

    /** Returns an entity's consecutive failures, or {@link FailureStreak#NONE} if it has none. */
    FailureStreak failureStreak(String entityId) {
        return streaks.isEmpty() ? FailureStreak.NONE : streaks.getOrDefault(entityId, FailureStreak.NONE);
    }

    /** Records a failure and returns the updated streak, which contains the earliest restart time. */
    FailureStreak recordFailure(String entityId, long nowNanos, boolean isCausedByStore, boolean isStartWork) {
        if (failuresSinceCleanup.incrementAndGet() >= Math.max(MIN_FAILURES_BETWEEN_CLEANUPS, streaks.size())) {
            failuresSinceCleanup.set(0);
            streaks.values().removeIf(streak -> streak.isExpired(backoff, nowNanos));
            unreadReasons.keySet().retainAll(streaks.keySet());
        }
        if (streaks.size() >= MAX_TRACKED_ENTITIES && !streaks.containsKey(entityId)) {
            return FailureStreak.NONE.withFailure(backoff, nowNanos);
        }
        return streaks.compute(entityId, (key, before) -> {
            FailureStreak streak = before == null ? FailureStreak.NONE : before;
            FailureStreak after = isCausedByStore
                    ? streak.withStoreFailure(backoff, nowNanos)
                    : streak.withFailure(backoff, nowNanos);
            return isStartWork ? after.causedByStart() : after;
        });
    }

    /** Records that an entity has handled an input successfully, and returns whether its streak continues. */
    boolean recordSuccess(String entityId, long nowNanos, boolean isStartWork) {
        setUnreadReason(entityId, null);
        FailureStreak remaining = streaks.computeIfPresent(entityId, (key, before) -> {
            FailureStreak after = before.withSuccess(nowNanos, isStartWork);
            return after.count() == 0 ? null : after;
        });
        return remaining != null;
    }

    /** Clears an entity's failures. */
    public void reset(String entityId) {
        streaks.remove(entityId);
        setUnreadReason(entityId, null);
    }

    void setUnreadReason(String entityId, @Nullable String reason) {
        if (reason != null) {
            unreadReasons.put(entityId, reason);
        } else if (!unreadReasons.isEmpty()) {
            unreadReasons.remove(entityId);
        }
    }

    /** Returns null unless the entity's last start has failed because its data needs a newer release. */
    @Nullable
    String unreadReason(String entityId) {
        return unreadReasons.get(entityId);
    }

    /** Returns the error text for a request that arrives during an entity's backoff. */
    String describeBackoff(String entityId, long nowNanos) {
        FailureStreak streak = failureStreak(entityId);
        long millis = Math.max(0, (streak.restartAtNanos() - nowNanos) / 1_000_000);
        return "failed " + streak.count() + " times in a row and restarts in " + millis
                + " ms; nothing was done, and the request can be retried then";
    }

    /** Returns the number of entities that have failed recently. */
    int size() {
        return streaks.size();
    }
}
