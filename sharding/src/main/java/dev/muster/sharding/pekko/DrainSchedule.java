package dev.muster.sharding.pekko;

import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/**
 * Moves the shards of a leaving node one group at a time. A shard keeps serving until its turn, so its callers wait for
 * one group to move instead of all shards.
 *
 * @param initialShardCount the number of shards that the node hosted when it started to leave
 */
@Pure
record DrainSchedule(int initialShardCount, long startNanos) {
    /**
     * After this time all remaining shards move at once, because Pekko gives a node only nine seconds to hand off its
     * shards.
     */
    static final Duration PACING_TIMEOUT = Duration.ofSeconds(3);

    private static final int MIN_GROUP_SIZE = 4;
    private static final int MAX_GROUPS = 16;

    /** Returns the remaining shards that should start moving now. */
    List<String> nextGroup(List<String> remainingShards, Predicate<String> isMoving, long nowNanos) {
        if (nowNanos - startNanos >= PACING_TIMEOUT.toNanos()) {
            return remainingShards.stream().filter(isMoving.negate()).toList();
        }
        if (remainingShards.stream().anyMatch(isMoving)) {
            return List.of();
        }
        int groupSize = Math.max(MIN_GROUP_SIZE, (initialShardCount + MAX_GROUPS - 1) / MAX_GROUPS);
        return remainingShards.stream().limit(groupSize).toList();
    }
}
