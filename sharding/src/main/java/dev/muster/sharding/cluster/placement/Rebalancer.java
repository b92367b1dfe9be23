package dev.muster.sharding.cluster.placement;

import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Decides which shards of one entity type move, so that the hosts share the shards that are in use, and not only the
 * shard numbers. Not thread safe.
 *
 * <p>The quotas of {@link ShardAllocation} count every shard, including those that are empty or unallocated. A type
 * with few entities can meet them while one host has all its entities. If the shards in use are skewed, this class
 * therefore applies the same quotas to them alone, and carries out the result as a <em>plan</em>: a set of moves with
 * fixed targets. The quotas over all shards are suspended until the plan is complete. They then move unused shards
 * first, which leaves the result of the plan intact.
 *
 * <p>A shard is in use from the first report that lists it, for as long as this coordinator runs. Passivation therefore
 * moves nothing. A plan is repeated only if the hosts have changed or more shards are in use, so shards cannot
 * oscillate. No plan starts or continues during a membership change or a rollout.
 *
 * <p>The moves of the {@link LoadBalancer} are carried out as plans too.
 */
@Pure
final class Rebalancer {
    /** How long a skew must last after a host has joined. Hosts that start together then share one plan. */
    static final Duration DELAY_AFTER_JOIN = Duration.ofSeconds(10);

    /** How long a skew must last otherwise. It often disappears as more shards come into use. */
    static final Duration DELAY = Duration.ofMinutes(2);

    /** A plan is abandoned if none of its shards arrives for this long. */
    static final Duration PLAN_TIMEOUT = Duration.ofMinutes(1);

    private static final double TOLERANCE = 0.25;

    private final PlacementPolicy policy;
    private final Set<ShardId> inUse = new TreeSet<>();
    /** The hosts whose shards in use are known. */
    private final Set<String> reportedHosts = new TreeSet<>();

    private final SortedMap<ShardId, Leg> plan = new TreeMap<>();
    private MoveCause planCause = MoveCause.USAGE;
    private long planProgressNanos;

    private List<PlacementHost> hosts = List.of();
    private List<PlacementMember> peers = List.of();
    private boolean hasNewHost;
    private long lastUnskewedNanos;
    /** No plan is made until more shards than this are in use, or the members change. */
    private int plannedShardCount;

    private boolean isBalancedByLoad;

    private record Leg(String from, String to) {}

    Rebalancer(PlacementPolicy policy) {
        this.policy = policy;
    }

    void onReport(String address, LoadReport report) {
        reportedHosts.add(address);
        report.shardsInUse().stream()
                .map(LoadReport.ShardRate::shard)
                .filter(shard -> shard.number() < policy.shards())
                .forEach(inUse::add);
    }

    /** Returns the shards that should start moving now. Called at every rebalance interval. */
    SortedSet<ShardId> shardsToMove(ShardLayout layout, long nowNanos) {
        trackMembers(layout, nowNanos);
        if (layout.isStable()) {
            advancePlan(layout, nowNanos);
            if (plan.isEmpty() && layout.moving().isEmpty()) {
                planIfSkewed(layout, nowNanos);
            }
        } else {
            plan.clear();
            lastUnskewedNanos = nowNanos;
        }
        if (plan.isEmpty()) {
            return surplusShards(layout);
        }
        SortedMap<ShardId, String> owners = layout.owners();
        return plan.keySet().stream()
                .filter(shard -> owners.containsKey(shard) && !layout.moving().contains(shard))
                .limit(Math.max(0, policy.maxConcurrentMoves() - layout.moving().size()))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the planned host of each shard that has yet to arrive, unless the members have changed meanwhile. */
    SortedMap<ShardId, String> plannedHosts(List<PlacementMember> currentPeers) {
        SortedMap<ShardId, String> targets = new TreeMap<>();
        if (currentPeers.equals(peers)) {
            plan.forEach((shard, move) -> targets.put(shard, move.to()));
        }
        return targets;
    }

    boolean hasPlan() {
        return !plan.isEmpty();
    }

    /** Returns the cause of the moves that {@link #shardsToMove} returns. */
    MoveCause moveCause() {
        return plan.isEmpty() ? MoveCause.QUOTA : planCause;
    }

    /** Plans a move for load. There must be no other plan. */
    void startMove(LoadBalancer.Move move, long nowNanos) {
        plan.put(move.shard(), new Leg(move.from(), move.to()));
        ShardId returned = move.returned();
        if (returned != null) {
            plan.put(returned, new Leg(move.to(), move.from()));
        }
        planCause = MoveCause.LOAD;
        planProgressNanos = nowNanos;
    }

    /** Stops balancing the number of shards in use until a host joins or leaves, to preserve moves for load. */
    void yieldToLoad() {
        isBalancedByLoad = true;
    }

    private SortedSet<ShardId> surplusShards(ShardLayout layout) {
        return policy.shardsToMove(
                layout.placement(),
                layout.shardsByHost(),
                layout.moving(),
                layout.peers(),
                isUsageKnown(layout) ? inUse : Set.of());
    }

    private boolean isUsageKnown(ShardLayout layout) {
        return reportedHosts.containsAll(layout.shardsByHost().keySet());
    }

    private void trackMembers(ShardLayout layout, long nowNanos) {
        List<PlacementHost> current = layout.placement().hosts();
        if (!current.equals(hosts) || !layout.peers().equals(peers)) {
            boolean hasShards = layout.shardsByHost().values().stream().anyMatch(shards -> !shards.isEmpty());
            boolean hasJoined = hasShards
                    && current.stream()
                            .anyMatch(host -> !hosts.contains(host)
                                    && layout.shardsOn(host.address()).isEmpty());
            hasNewHost |= hasJoined;
            // A member that was only unreachable returns with its shards, so the moves for load are still right.
            if (hasJoined || !hostsOf(layout.peers()).equals(hostsOf(peers))) {
                isBalancedByLoad = false;
            }
            hosts = current;
            peers = layout.peers();
            plan.clear();
            plannedShardCount = 0;
            lastUnskewedNanos = nowNanos;
        }
        reportedHosts.retainAll(layout.shardsByHost().keySet());
        layout.shardsByHost().forEach((address, shards) -> {
            if (shards.isEmpty()) {
                reportedHosts.add(address);
            }
        });
    }

    private static List<PlacementHost> hostsOf(List<PlacementMember> members) {
        return members.stream().map(PlacementMember::host).toList();
    }

    private void advancePlan(ShardLayout layout, long nowNanos) {
        if (plan.isEmpty()) {
            return;
        }
        SortedMap<ShardId, String> owners = layout.owners();
        boolean hasProgressed = plan.entrySet().removeIf(move -> {
            String owner = owners.get(move.getKey());
            return owner != null && !owner.equals(move.getValue().from());
        });
        if (hasProgressed) {
            planProgressNanos = nowNanos;
        } else if (nowNanos - planProgressNanos >= PLAN_TIMEOUT.toNanos()) {
            plan.clear();
            plannedShardCount = 0;
            lastUnskewedNanos = nowNanos;
        }
    }

    private void planIfSkewed(ShardLayout layout, long nowNanos) {
        Duration delay = hasNewHost ? DELAY_AFTER_JOIN : DELAY;
        // If every shard is in use, the quotas over all shards already give the same result.
        boolean mayPlan = !isBalancedByLoad
                && isUsageKnown(layout)
                && inUse.size() > plannedShardCount
                && inUse.size() < policy.shards();
        SortedMap<String, List<ShardId>> used = mayPlan ? usedShardsByHost(layout) : Collections.emptySortedMap();
        if (!mayPlan || !isSkewed(used)) {
            if (!hasNewHost || nowNanos - lastUnskewedNanos >= delay.toNanos()) {
                hasNewHost = false;
                lastUnskewedNanos = nowNanos;
            }
            return;
        }
        // Shards that are about to move anyway must not wait, or some of them would move twice.
        if (nowNanos - lastUnskewedNanos >= delay.toNanos()
                || !surplusShards(layout).isEmpty()) {
            startPlan(layout, ShardAllocation.movesToBalance(layout.placement(), used), nowNanos);
            plannedShardCount = inUse.size();
        }
    }

    private void startPlan(ShardLayout layout, Map<ShardId, String> targets, long nowNanos) {
        layout.owners().forEach((shard, owner) -> {
            String target = targets.get(shard);
            if (target != null && !target.equals(owner)) {
                plan.put(shard, new Leg(owner, target));
            }
        });
        planCause = MoveCause.USAGE;
        planProgressNanos = nowNanos;
        lastUnskewedNanos = nowNanos;
        hasNewHost = false;
    }

    private SortedMap<String, List<ShardId>> usedShardsByHost(ShardLayout layout) {
        SortedMap<String, List<ShardId>> used = new TreeMap<>();
        layout.shardsByHost()
                .forEach((address, shards) -> used.put(
                        address, shards.stream().filter(inUse::contains).toList()));
        return used;
    }

    /** Returns whether a host differs from its weighted mean by more than the tolerance and by a whole shard. */
    private boolean isSkewed(Map<String, List<ShardId>> used) {
        int total = used.values().stream().mapToInt(Collection::size).sum();
        int totalWeight = hosts.stream().mapToInt(PlacementHost::weight).sum();
        return hosts.stream().anyMatch(host -> {
            double mean = (double) total * host.weight() / totalWeight;
            double difference =
                    Math.abs(used.getOrDefault(host.address(), List.of()).size() - mean);
            return difference >= 1 && difference > TOLERANCE * mean;
        });
    }
}
