package dev.muster.sharding.placement;

import java.util.Arrays;
import java.util.List;

/**
 * How many shards each host and each zone has, beside its share: its weighted mean, rounded down at least and rounded up at
 * most; or, where shares are loose, from nothing to a quarter more. Hosts and zones by their numbers. Not thread safe: lives for one calculation.
 *
 * <p>All shares can be kept at the same time. The means themselves keep them, and where means that are sums of each other can
 * be split, they can be rounded (a flow with integral bounds has an integral solution).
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
    /** What the hosts of each zone lack to their least shares. */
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

    /** Whether a host has less than its least share. */
    boolean isBelowMin(int host) {
        return loads[host] < minQuota(weights[host]);
    }

    /** Whether a host has more than its greatest share. */
    boolean isAboveMax(int host) {
        return loads[host] > maxQuota(weights[host]);
    }

    /** Whether a host can give a shard away and keep its least share. */
    boolean isAboveMin(int host) {
        return loads[host] > minQuota(weights[host]);
    }

    /** Whether the host's zone will have more than its greatest share once none of its hosts is short. */
    boolean isZoneAboveMax(int host) {
        return projectedZoneLoad(zones.zoneOf(host)) > maxQuota(zoneWeight(host));
    }

    /** Whether the host's zone can give a shard away and keep its least share. */
    boolean isZoneAboveMin(int host) {
        return projectedZoneLoad(zones.zoneOf(host)) > minQuota(zoneWeight(host));
    }

    /** Whether a shard more leaves the host and its zone within their shares. */
    boolean hasRoom(int host) {
        return loads[host] < maxQuota(weights[host])
                && (isBelowMin(host) || projectedZoneLoad(zones.zoneOf(host)) < maxQuota(zoneWeight(host)));
    }

    /** Whether a shard must come to this host, or to one of its zone: those that are short take what there is. */
    boolean needsShard(int host) {
        return hasRoom(host)
                && (isBelowMin(host) || projectedZoneLoad(zones.zoneOf(host)) < minQuota(zoneWeight(host)));
    }

    /** How many shards are on no host. */
    int unassignedCount() {
        return shards - assignedCount;
    }

    /** How many shards those that are short lack. */
    int totalDeficit() {
        int deficit = 0;
        for (int zone = 0; zone < zoneLoads.length; zone++) {
            deficit += Math.max(zoneHostDeficits[zone], minQuota(zones.weights()[zone]) - zoneLoads[zone]);
        }
        return deficit;
    }

    /** The bound of Mirrokni et al. over the shards that are on a host, with one more; also where shares are loose, not above the mean. */
    boolean isWithinLoadBound(int host) {
        return loads[host] < HomePlacement.capacity(weights[host], totalWeight, assignedCount + 1)
                && loads[host] < maxQuota(weights[host], 100);
    }

    /** Compares the loads of two hosts, each beside its weight. */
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
