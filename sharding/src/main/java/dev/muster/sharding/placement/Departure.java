package dev.muster.sharding.placement;

import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/**
 * The pace at which the shards of a leaving node go: one group after the other. A shard serves until it is its turn, so its callers wait for the move
 * of one group instead of all shards.
 *
 * @param shards how many the node had when it began to leave
 */
@Pure
record Departure(int shards, long beganNanos) {
    /** After so long the rest go at once: Pekko gives a node nine seconds to get rid of its shards. */
    static final Duration PATIENCE = Duration.ofSeconds(3);

    private static final int SMALLEST_GROUP = 4;
    private static final int MOST_GROUPS = 16;

    /** Which of the shards that are still on the node begin to move now. */
    List<String> next(List<String> left, Predicate<String> isMoving, long nowNanos) {
        if (nowNanos - beganNanos >= PATIENCE.toNanos()) {
            return left.stream().filter(isMoving.negate()).toList();
        }
        if (left.stream().anyMatch(isMoving)) {
            return List.of();
        }
        int group = Math.max(SMALLEST_GROUP, (shards + MOST_GROUPS - 1) / MOST_GROUPS);
        return left.stream().limit(group).toList();
    }
}
