package dev.muster.sharding.cluster.placement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;

/**
 * The cost of joins in shard moves. A leave is the reverse of a join, except that the load bound loosens and so forces
 * no moves.
 *
 * @param moved the total number of shards that moved
 * @param joined the number of shards that moved to the new node
 * @param forced the minimum number of moves: the larger of {@code joined} and the number of shards above the new bound
 *     on the old nodes
 */
record ShardMovement(int moved, int joined, int forced) {

    /**
     * Measures one node joining {@code count} others, in {@code trials} clusters. In half of the clusters, the
     * addresses differ only in their ports.
     */
    static ShardMovement ofJoins(Function<List<PlacementHost>, List<String>> placement, int count, int trials) {
        int moved = 0;
        int joined = 0;
        int forced = 0;
        for (int trial = 0; trial < trials; trial++) {
            List<PlacementHost> after =
                    trial % 2 == 0 ? ports(7001 + 100 * trial, count + 1) : addresses(trial, count + 1);
            PlacementHost joining = after.get(trial % after.size());
            List<PlacementHost> before = new ArrayList<>(after);
            before.remove(joining);
            List<String> from = placement.apply(before);
            List<String> to = placement.apply(after);
            int arrived = Collections.frequency(to, joining.address());
            joined += arrived;
            forced += Math.max(arrived, above(HomePlacement.capacity(1, after.size(), from.size()), before, from));
            for (int shard = 0; shard < from.size(); shard++) {
                moved += from.get(shard).equals(to.get(shard)) ? 0 : 1;
            }
        }
        return new ShardMovement(moved, joined, forced);
    }

    /** Returns the number of moves per shard on the node that joined or left. */
    double perJoined() {
        return (double) moved / joined;
    }

    /** Returns the ratio of actual moves to the moves that any placement within the bound must make. */
    double perForced() {
        return (double) moved / forced;
    }

    private static int above(int capacity, List<PlacementHost> hosts, List<String> owners) {
        return hosts.stream()
                .mapToInt(host -> Math.max(0, Collections.frequency(owners, host.address()) - capacity))
                .sum();
    }

    /** Returns the hosts of a local cluster, with one IP address and ascending ports. */
    static List<PlacementHost> ports(int first, int count) {
        List<PlacementHost> hosts = new ArrayList<>();
        for (int port = first; port < first + count; port++) {
            hosts.add(PlacementHost.at("127.0.0.1:" + port));
        }
        return hosts;
    }

    /** Returns the hosts of a networked cluster, with ascending IP addresses and one port. */
    static List<PlacementHost> addresses(int network, int count) {
        List<PlacementHost> hosts = new ArrayList<>();
        for (int host = 1; host <= count; host++) {
            hosts.add(PlacementHost.at("10.4." + network + "." + host + ":7355"));
        }
        return hosts;
    }

    /** Returns the owner of each shard. */
    static List<String> owners(HomePlacement placement) {
        List<String> owners = new ArrayList<>();
        for (int shard = 0; shard < placement.shardCount(); shard++) {
            owners.add(placement.ownerOf(new ShardId(shard)));
        }
        return owners;
    }
}
