package dev.muster.runtime.overload;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entityapi.protocol.ShardingStats;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * A snapshot of one node's memory budget and overload counters, for its metrics, its status and the console. The
 * counters start with the node. The component names are part of the wire format of admin queries.
 *
 * @param usedBytes by the label of the use
 * @param refusals by the label of the use
 * @param waitingTells by what they wait for
 */
public record OverloadCounts(
        long budgetBytes,
        Map<String, Long> usedBytes,
        Map<String, Long> refusals,
        long droppedAsks,
        long refusedLateAsks,
        long handedBackRequests,
        long senderPauses,
        Map<String, Long> waitingTells) {
    /** Reads the counts in constant time. */
    public static OverloadCounts read(ClassicActorSystemProvider system) {
        MemoryBudget budget = MemoryBudget.of(system);
        ShardingStats stats = ShardingStats.of(system);
        return new OverloadCounts(
                budget.limitBytes(),
                countByUse(budget::usedBytes),
                countByUse(budget::refusals),
                stats.droppedAsks.sum(),
                stats.refusedLateAsks.sum(),
                stats.handedBackRequests.sum(),
                stats.senderPauses.sum(),
                new TreeMap<>(Map.of(
                        "lease",
                        stats.tellsAwaitingLease.sum(),
                        "outbox",
                        stats.tellsAwaitingOutbox.sum(),
                        "rollout",
                        stats.tellsAwaitingRollout.sum(),
                        "store",
                        stats.tellsAwaitingStore.sum())));
    }

    private static Map<String, Long> countByUse(ToLongFunction<MemoryUse> count) {
        Map<String, Long> counts = new LinkedHashMap<>();
        for (MemoryUse use : MemoryUse.values()) {
            counts.put(use.label(), count.applyAsLong(use));
        }
        return Collections.unmodifiableMap(counts);
    }
}
