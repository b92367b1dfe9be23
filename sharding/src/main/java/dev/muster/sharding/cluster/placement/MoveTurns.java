package dev.muster.sharding.cluster.placement;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.core.lifecycle.HandOffDeadlines;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Lets one host at a time give up shards in a rebalance, across all entity types. A shard that is stopping serves only
 * the entities of its own node. If shards on two nodes stopped together, each could wait in vain for the other's reply,
 * and would lose the result of its pipe. Not thread safe.
 */
@Pure
final class MoveTurns {
    /** After this time, a shard that has not moved is stuck, and no longer holds up the other hosts. */
    private static final long MAX_TURN_NANOS =
            HandOffDeadlines.DEFAULT.siblings().toNanos();

    private final Set<String> movingTypes = new TreeSet<>();
    private String host = "";
    private long lastStartNanos;

    /**
     * Returns the host whose due shards may start moving now, if any. Is called at every rebalance interval of each type.
     *
     * @param isMoving whether earlier moves of the type are still in progress
     */
    Optional<String> take(String typeName, Set<String> hostsWithDueShards, boolean isMoving, long nowNanos) {
        if (!isMoving) {
            movingTypes.remove(typeName);
        }
        if (nowNanos - lastStartNanos >= MAX_TURN_NANOS) {
            movingTypes.clear();
        }
        if (!hostsWithDueShards.contains(host)) {
            if (hostsWithDueShards.isEmpty() || !movingTypes.isEmpty()) {
                return Optional.empty();
            }
            host = Collections.min(hostsWithDueShards);
        }
        movingTypes.add(typeName);
        lastStartNanos = nowNanos;
        return Optional.of(host);
    }
}
