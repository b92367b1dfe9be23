package dev.muster.sharding.entity;

import dev.muster.sharding.RestartBackoff;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The recent failures of the entities of one type on this node. They outlive the instances, which end with a failure.
 * Bounded: when very many entities fail, further ones start again at once. Thread safe.
 */
final class RestartTracker {
    /** How many failing entities are kept in mind. */
    static final int MAX_TRACKED_ENTITIES = 100_000;

    private static final int MIN_FAILURES_BETWEEN_CLEANUPS = 1000;

    private final RestartBackoff backoff;
    private final Map<String, FailureStreak> streaks = new ConcurrentHashMap<>();
    private final AtomicInteger failuresSinceCleanup = new AtomicInteger();

    RestartTracker(RestartBackoff backoff) {
        this.backoff = backoff;
    }

    /** What is known of an entity that starts. */
    FailureStreak failureStreak(String entityId) {
        return streaks.isEmpty() ? FailureStreak.NONE : streaks.getOrDefault(entityId, FailureStreak.NONE);
    }

    /** Takes note of a failure, and says when the entity may start again. */
    FailureStreak recordFailure(String entityId, long nowNanos) {
        if (failuresSinceCleanup.incrementAndGet() >= Math.max(MIN_FAILURES_BETWEEN_CLEANUPS, streaks.size())) {
            failuresSinceCleanup.set(0);
            streaks.values().removeIf(streak -> streak.isExpired(backoff, nowNanos));
        }
        if (streaks.size() >= MAX_TRACKED_ENTITIES && !streaks.containsKey(entityId)) {
            return FailureStreak.NONE.withFailure(backoff, nowNanos);
        }
        return streaks.compute(
                entityId,
                (key, before) -> (before == null ? FailureStreak.NONE : before).withFailure(backoff, nowNanos));
    }

    /** An entity has worked again since. */
    void reset(String entityId) {
        streaks.remove(entityId);
    }

    /** Why an entity is down, and for how long, for whoever asks it. */
    String describeBackoff(String entityId, long nowNanos) {
        FailureStreak streak = failureStreak(entityId);
        long millis = Math.max(0, (streak.restartAtNanos() - nowNanos) / 1_000_000);
        return "failed " + streak.count() + " times in a row and restarts in " + millis
                + " ms; nothing was done, and the request can be retried then";
    }

    /** How many entities have failed of late. */
    int size() {
        return streaks.size();
    }
}
