package dev.muster.sharding.cluster.routing;

import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import org.apache.pekko.actor.Address;
import org.jspecify.annotations.Nullable;

/**
 * Decides which dormant shards the {@link DormantShardScanner} looks up in the store. Not thread safe.
 *
 * <p>Only a shard's owner actor stores a wake-up schedule. A shard that had none is therefore read again only if it may
 * have had an owner since:
 *
 * <ul>
 *   <li>The topology has changed, which covers a crash, a restart and a change of the scanning host. All dormant shards
 *       are then read twice, one round apart, because a write of a removed node may still be on its way.
 *   <li>A round has found the shard with an owner actor, or in another location.
 * </ul>
 *
 * <p>Each round also reads the shard that was read longest ago. That finds what no round has seen, such as an owner
 * actor that started and stopped on the same host, at a cost that does not depend on the number of shards.
 */
final class DormantShardScan {
    private static final long ROUND_INTERVAL_NANOS = Duration.ofSeconds(20).toNanos();

    /** A region can stop while its node stays, which only the coordinator notices. */
    private static final int MAX_TICKS_WITHOUT_QUERY = 30;

    /** The shards to read, in order, with their locations. */
    private final Map<Integer, Optional<Address>> unread = new LinkedHashMap<>();

    /**
     * The shards whose last read has found no schedule or is in progress, oldest first, with their locations at that
     * time. They are added when the read starts, so that a late result cannot undo a removal.
     */
    private final Map<Integer, Optional<Address>> presumedEmpty = new LinkedHashMap<>();

    private @Nullable Object lastTopology;
    private @Nullable NodeId otherScanner;
    private int ticksSinceQuery;
    private long lastRoundNanos;
    private boolean needsSecondScan;
    private boolean hasRoundFailed;

    /**
     * Returns whether a round starts now, in which case the caller queries the shard locations.
     *
     * @param topology a value that changes whenever a member or a host of the type comes or goes
     */
    boolean tryStartRound(Object topology, long nowNanos) {
        otherScanner = null;
        boolean hasChanged = !topology.equals(lastTopology);
        boolean isRetry = hasRoundFailed;
        hasRoundFailed = false;
        if (!hasChanged && nowNanos - lastRoundNanos < ROUND_INTERVAL_NANOS) {
            return isRetry;
        }
        if (hasChanged || needsSecondScan) {
            presumedEmpty.clear();
        }
        needsSecondScan = hasChanged;
        lastTopology = topology;
        lastRoundNanos = nowNanos;
        return true;
    }

    /** Returns whether this tick asks the coordinator for the hosts. Few do while another host is able to scan. */
    boolean needsRegions(Predicate<NodeId> canScan) {
        return otherScanner == null || ++ticksSinceQuery >= MAX_TICKS_WITHOUT_QUERY || !canScan.test(otherScanner);
    }

    /** Records that this host is not the one that scans, so it may miss changes, and which one is, if any. */
    void suspend(@Nullable NodeId scanner) {
        otherScanner = scanner;
        ticksSinceQuery = 0;
        lastTopology = null;
    }

    void onLocationQueryFailed() {
        hasRoundFailed = true;
    }

    /** Takes the shards without an owner actor, each with its location if it is allocated. */
    void onDormantShards(Map<Integer, Optional<Address>> dormant) {
        presumedEmpty.entrySet().removeIf(entry -> !Objects.equals(entry.getValue(), dormant.get(entry.getKey())));
        removeFirst(presumedEmpty);
        // Unread shards keep their places, so that frequent changes cannot starve the last ones.
        unread.keySet().retainAll(dormant.keySet());
        dormant.forEach((shard, location) -> {
            if (!presumedEmpty.containsKey(shard)) {
                unread.put(shard, location);
            }
        });
    }

    /** Returns the next shard to read, if any. It counts as empty unless {@link #readAgain} follows. */
    OptionalInt takeNext() {
        Map.Entry<Integer, Optional<Address>> next = removeFirst(unread);
        if (next == null) {
            return OptionalInt.empty();
        }
        presumedEmpty.put(next.getKey(), next.getValue());
        return OptionalInt.of(next.getKey());
    }

    /** Makes the next round read the shard again if it is still dormant. */
    void readAgain(int shard) {
        presumedEmpty.remove(shard);
    }

    private static Map.@Nullable Entry<Integer, Optional<Address>> removeFirst(Map<Integer, Optional<Address>> shards) {
        if (shards.isEmpty()) {
            return null;
        }
        Integer first = shards.keySet().iterator().next();
        return Map.entry(first, Objects.requireNonNull(shards.remove(first)));
    }
}
