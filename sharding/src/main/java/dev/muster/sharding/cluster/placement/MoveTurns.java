package dev.muster.sharding.cluster.placement;

import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.membership.wire.Pure;
import java.util.NavigableSet;
import java.util.Objects;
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
    private final long maxMoveNanos;

    /** After this time, the next host gets its turn, because a shard that fails to quiesce stays due. */
    private final long maxTurnNanos;

    private final Set<String> movingTypes = new TreeSet<>();
    private String host = "";
    private long lastStartNanos;
    private long turnStartNanos;

    MoveTurns(HandOffDeadlines deadlines) {
        this.maxMoveNanos = deadlines.siblings().toNanos();
        this.maxTurnNanos = deadlines.senders().toNanos();
    }

    /**
     * Returns the host whose due shards may start moving now, if any. Is called at every rebalance interval of each type.
     *
     * @param isMoving whether earlier moves of the type are still in progress
     */
    Optional<String> take(String typeName, Set<String> hostsWithDueShards, boolean isMoving, long nowNanos) {
        if (!isMoving) {
            movingTypes.remove(typeName);
        }
        if (nowNanos - lastStartNanos >= maxMoveNanos) {
            movingTypes.clear();
        }
        if (!hostsWithDueShards.contains(host) || nowNanos - turnStartNanos >= maxTurnNanos) {
            if (hostsWithDueShards.isEmpty() || !movingTypes.isEmpty()) {
                return Optional.empty();
            }
            NavigableSet<String> waiting = new TreeSet<>(hostsWithDueShards);
            host = Objects.requireNonNullElse(waiting.higher(host), waiting.first());
            turnStartNanos = nowNanos;
        }
        movingTypes.add(typeName);
        lastStartNanos = nowNanos;
        return Optional.of(host);
    }
}
