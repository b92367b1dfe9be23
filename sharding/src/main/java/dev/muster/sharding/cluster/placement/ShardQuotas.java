package dev.muster.sharding.cluster.placement;

import java.util.Arrays;
import java.util.List;

/**
 * Tracks the number of shards on each host and in each zone against its quota. An exact quota is the weighted mean,
 * rounded down for the minimum and up for the maximum. A relaxed quota ranges from zero to 125% of the mean. Hosts and
 * zones are identified by index. Not thread safe; an instance is used for one calculation.
 *
 * <p>All quotas can be met at the same time: the fractional means meet them, and a flow problem with integral bounds
 * that has a fractional solution also has an integral one.
 */
final class ShardQuotas {
    private static final int RELAXED_MAX_PERCENT = 125;

    private final int minPercent;
    private final int maxPercent;
    private final int shards;
    private final ZoneIndex zones;
    private final long[] weights;
    private final long totalWeight;
    private final int[] loads;
    private final int[] zoneLoads;
    /** For each zone, the number of shards that its hosts need to reach their minimum quotas. */
    private final int[] zoneHostDeficits;

    private int assignedCount;

    private ShardQuotas(List<PlacementHost> hosts, int shards, int minPercent, int maxPercent) {
        this.minPercent = minPercent;
        this.maxPercent = maxPercent;
        this.shards = shards;
        this.zones = ZoneIndex.of(hosts);
        this.weights = hosts.stream().mapToLong(PlacementHost::weight).toArray();
        this.totalWeight = Arrays.stream(weights).sum();
        this.loads = new int[weights.length];
        this.zoneLoads = new int[zones.weights().length];
        this.zoneHostDeficits = new int[zoneLoads.length];
        for (int host = 0; host < loads.length; host++) {
            zoneHostDeficits[zones.zoneOf(host)] += minQuota(weights[host]);
        }
    }

    static ShardQuotas exact(List<PlacementHost> hosts, int shards) {
        return new ShardQuotas(hosts, shards, 100, 100);
    }

    static ShardQuotas relaxed(List<PlacementHost> hosts, int shards) {
        return new ShardQuotas(hosts, shards, 0, RELAXED_MAX_PERCENT);
    }

    void addShardTo(int host) {
        if (isBelowMin(host)) {
            zoneHostDeficits[zones.zoneOf(host)]--;
        }
        loads[host]++;
        zoneLoads[zones.zoneOf(host)]++;
        assignedCount++;
    }

    void removeShardFrom(int host) {
        loads[host]--;
        zoneLoads[zones.zoneOf(host)]--;
        assignedCount--;
        if (isBelowMin(host)) {
            zoneHostDeficits[zones.zoneOf(host)]++;
        }
    }

    boolean isBelowMin(int host) {
        return loads[host] < minQuota(weights[host]);
    }

    /** Returns whether the host has more shards than its maximum quota. */
    boolean isAboveMax(int host) {
        return loads[host] > maxQuota(weights[host]);
    }

    /** Returns whether the host can lose a shard and still meet its minimum quota. */
    boolean isAboveMin(int host) {
        return loads[host] > minQuota(weights[host]);
    }

    /** Returns whether the host's zone will exceed its maximum quota once all its hosts have reached their minimum. */
    boolean isZoneAboveMax(int host) {
        return projectedZoneLoad(zones.zoneOf(host)) > maxQuota(zoneWeight(host));
    }

    /** Returns whether the host's zone can lose a shard and still meet its minimum quota. */
    boolean isZoneAboveMin(int host) {
        return projectedZoneLoad(zones.zoneOf(host)) > minQuota(zoneWeight(host));
    }

    /** Returns whether one more shard keeps the host and its zone within their maximum quotas. */
    boolean hasRoom(int host) {
        return loads[host] < maxQuota(weights[host])
                && (isBelowMin(host) || projectedZoneLoad(zones.zoneOf(host)) < maxQuota(zoneWeight(host)));
    }

    /** Returns whether the host has room, and either the host or its zone is below its minimum quota. */
    boolean needsShard(int host) {
        return hasRoom(host)
                && (isBelowMin(host) || projectedZoneLoad(zones.zoneOf(host)) < minQuota(zoneWeight(host)));
    }

    int unassignedCount() {
        return shards - assignedCount;
    }

    /** Returns the number of shards needed to bring every host and zone up to its minimum quota. */
    int totalDeficit() {
        int deficit = 0;
        for (int zone = 0; zone < zoneLoads.length; zone++) {
            deficit += Math.max(zoneHostDeficits[zone], minQuota(zones.weights()[zone]) - zoneLoads[zone]);
        }
        return deficit;
    }

    /**
     * Returns whether one more shard keeps the host within the bound of Mirrokni et al., computed over the shards
     * assigned so far, and within its mean rounded up, even if quotas are relaxed.
     */
    boolean isWithinLoadBound(int host) {
        return loads[host] < HomePlacement.capacity(weights[host], totalWeight, assignedCount + 1)
                && loads[host] < maxQuota(weights[host], 100);
    }

    /** Compares the number of shards per unit of weight of two hosts. */
    int compareWeightedLoads(int host, int other) {
        return Long.compare(loads[host] * weights[other], loads[other] * weights[host]);
    }

    private int projectedZoneLoad(int zone) {
        return zoneLoads[zone] + zoneHostDeficits[zone];
    }

    private long zoneWeight(int host) {
        return zones.weights()[zones.zoneOf(host)];
    }

    private int minQuota(long weight) {
        return Math.toIntExact(weight * shards * minPercent / (100 * totalWeight));
    }

    private int maxQuota(long weight) {
        return maxQuota(weight, maxPercent);
    }

    private int maxQuota(long weight, int percent) {
        long divisor = 100 * totalWeight;
        return Math.toIntExact((weight * shards * percent + divisor - 1) / divisor);
    }
}
