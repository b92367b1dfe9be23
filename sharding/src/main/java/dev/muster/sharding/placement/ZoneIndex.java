package dev.muster.sharding.placement;

import java.util.List;

/**
 * Which hosts are in one zone; hosts and zones by their numbers.
 *
 * @param zoneByHost the zone of each host
 * @param weights what the hosts of each zone weigh together
 */
@SuppressWarnings("ArrayRecordComponent") // lives for one calculation, is not compared
record ZoneIndex(int[] zoneByHost, long[] weights) {
    /** The zones of {@code hosts}, numbered in the order of their names. */
    static ZoneIndex of(List<PlacementHost> hosts) {
        List<String> names =
                hosts.stream().map(PlacementHost::zone).distinct().sorted().toList();
        int[] zoneByHost =
                hosts.stream().mapToInt(host -> names.indexOf(host.zone())).toArray();
        long[] weights = new long[names.size()];
        for (int host = 0; host < zoneByHost.length; host++) {
            weights[zoneByHost[host]] += hosts.get(host).weight();
        }
        return new ZoneIndex(zoneByHost, weights);
    }

    int zoneOf(int host) {
        return zoneByHost[host];
    }
}
