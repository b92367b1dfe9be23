package dev.muster.sharding.cluster.placement;

import java.util.List;

/**
 * Groups hosts into zones. Hosts and zones are identified by index.
 *
 * @param zoneByHost the zone index of each host
 * @param weights the total weight of the hosts in each zone
 */
@SuppressWarnings("ArrayRecordComponent") // instances are short-lived and never compared
record ZoneIndex(int[] zoneByHost, long[] weights) {
    /** Numbers the zones of {@code hosts} in the order of their names. */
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
