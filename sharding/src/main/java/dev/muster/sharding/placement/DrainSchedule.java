package dev.muster.sharding.placement;

import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/**
 * The pace at which the shards of a leaving node go: one group after the other. A shard serves until it is its turn, so its callers wait for the move
 * of one group instead of all shards.
 *
 * @param initialShardCount how many the node had when it began to leave
 */
@Pure
record DrainSchedule(int initialShardCount, long startNanos) {
    /** After so long the rest go at once: Pekko gives a node nine seconds to get rid of its shards. */
    static final Duration PACING_TIMEOUT = Duration.ofSeconds(3);

    private static final int MIN_GROUP_SIZE = 4;
    private static final int MAX_GROUPS = 16;

    /** Which of the shards that are still on the node begin to move now. */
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
