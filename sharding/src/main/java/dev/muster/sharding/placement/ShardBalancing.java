package dev.muster.sharding.placement;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Polls the hosts for their {@link LoadReport}s and runs the {@link Rebalancer} of each entity type. Every node has one
 * instance, but it is active only on the oldest member, which runs the coordinators of all types. Nothing is stored or
 * replicated, so a new coordinator starts without history. Thread safe.
 */
public final class ShardBalancing {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);

    private final BiConsumer<String, String> requestReport;
    private final Map<String, CoordinatedType> types = new TreeMap<>();

    private static final class CoordinatedType {
        private final Rebalancer rebalancer;
        private List<PlacementMember> polledPeers = List.of();
        private long polledNanos;

        CoordinatedType(PlacementPolicy policy) {
            rebalancer = new Rebalancer(policy);
        }
    }

    /**
     * Creates the instance of a node.
     *
     * @param requestReport asks the member at an address, the first argument, for its report on an entity type
     */
    public ShardBalancing(BiConsumer<String, String> requestReport) {
        this.requestReport = requestReport;
    }

    public synchronized void onReport(String typeName, String address, LoadReport report) {
        CoordinatedType type = types.get(typeName);
        if (type != null) {
            type.rebalancer.onReport(address, report);
        }
    }

    /** Returns the shards of a type that should start moving now. Called at every rebalance interval. */
    synchronized SortedSet<ShardId> shardsToMove(String typeName, PlacementPolicy policy, ShardLayout layout) {
        long nowNanos = System.nanoTime();
        CoordinatedType type = types.computeIfAbsent(typeName, name -> new CoordinatedType(policy));
        pollIfDue(typeName, type, layout, nowNanos);
        return type.rebalancer.shardsToMove(layout, nowNanos);
    }

    /** See {@link Rebalancer#plannedHosts}. */
    synchronized SortedMap<ShardId, String> plannedHosts(String typeName, List<PlacementMember> peers) {
        CoordinatedType type = types.get(typeName);
        return type == null ? new TreeMap<>() : type.rebalancer.plannedHosts(peers);
    }

    /** Also polls when the members change, because shards are then about to move. */
    private void pollIfDue(String typeName, CoordinatedType type, ShardLayout layout, long nowNanos) {
        boolean isDue =
                !layout.peers().equals(type.polledPeers) || nowNanos - type.polledNanos >= POLL_INTERVAL.toNanos();
        if (isDue && layout.allHostsReport()) {
            type.polledPeers = layout.peers();
            type.polledNanos = nowNanos;
            for (PlacementHost host : layout.placement().hosts()) {
                if (!layout.shardsOn(host.address()).isEmpty()) {
                    requestReport.accept(host.address(), typeName);
                }
            }
        }
    }
}
