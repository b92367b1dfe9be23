package dev.muster.sharding.pekko;

import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Moves the shards of a leaving node one group at a time. A shard keeps serving until its turn, so its callers wait for
 * one group to move instead of all shards. Those with entities go first, because the node releases all others in one
 * step once it has no entities left. Not thread safe.
 */
@Pure
public final class DrainSchedule {
    /**
     * A node that has not announced its shards stops them by force after nine
     * seconds. So after this time, all that remain move at once.
     */
    static final Duration UNANNOUNCED_PACING = Duration.ofSeconds(3);

    private static final int MIN_GROUP_SIZE = 4;
    private static final int MAX_GROUPS = 16;

    private final int groupSize;
    private final long startNanos;
    private final @Nullable Announcement announcement;
    private List<String> lastGroup = List.of();
    private long lastGroupNanos;

    /**
     * What is known of a node that waits for its shards to move.
     *
     * @param groupTimeout how long a slow group delays the next one
     */
    public record Announcement(Set<String> shardsInUse, Duration groupTimeout) {}

    DrainSchedule(int initialShardCount, @Nullable Announcement announcement, long startNanos) {
        this.groupSize = Math.max(MIN_GROUP_SIZE, (initialShardCount + MAX_GROUPS - 1) / MAX_GROUPS);
        this.announcement = announcement;
        this.startNanos = startNanos;
    }

    /** Returns the remaining shards that start moving now. */
    List<String> takeNextGroup(List<String> remainingShards, Predicate<String> isMoving, long nowNanos) {
        List<String> waiting =
                remainingShards.stream().filter(isMoving.negate()).toList();
        if (announcement == null && nowNanos - startNanos >= UNANNOUNCED_PACING.toNanos()) {
            return waiting;
        }
        boolean isOverdue = announcement != null
                && nowNanos - lastGroupNanos >= announcement.groupTimeout().toNanos();
        if (!isOverdue && lastGroup.stream().anyMatch(isMoving)) {
            return List.of();
        }
        Set<String> inUse = announcement == null ? Set.of() : announcement.shardsInUse();
        List<String> first = waiting.stream().filter(inUse::contains).toList();
        if (first.isEmpty() && !isOverdue && lastGroup.stream().anyMatch(inUse::contains)) {
            return List.of(); // The node releases the rest, unless they have gained entities.
        }
        lastGroup =
                (first.isEmpty() ? waiting : first).stream().limit(groupSize).toList();
        lastGroupNanos = nowNanos;
        return lastGroup;
    }
}
