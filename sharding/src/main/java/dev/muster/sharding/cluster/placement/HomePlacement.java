package dev.muster.sharding.cluster.placement;

import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Assigns each shard a home host. The result is a pure function of the set of hosts and the number of shards, so all
 * nodes that see the same hosts compute the same table, in whatever order they discovered them.
 *
 * <p>Each pair of a shard and a host has a score, which is a hash of both (rendezvous hashing; Thaler and Ravishankar,
 * "Using Name-Based Mappings to Increase Hit Rates", 1998). No host takes more than {@code ceil(1.10 * its weighted
 * mean)} shards, the bound of Mirrokni, Thorup and Zadimoghaddam, "Consistent Hashing with Bounded Loads" (SODA 2018).
 * That paper places keys first come, first served. Here the pairs are assigned in descending order of score, so a full
 * host keeps its highest-scoring shards and a change elsewhere displaces fewer of them.
 *
 * <p>The same bound applies to zones: no zone takes more than {@code ceil(1.10 * its weighted share)}. The host and
 * zone bounds never conflict. A zone's share is the sum of its hosts' shares, so its bound is at most the sum of their
 * bounds, and every remaining shard finds a zone with room and a host with room in it. Zones are not equalized: a zone
 * with one small host gets few shards.
 *
 * <p>This class computes only the <em>preferred</em> host. {@link ShardAllocation} tracks the <em>actual</em> host, and
 * never moves a shard just to bring it home.
 */
@Pure
public final class HomePlacement {
    private static final int LOAD_BOUND_PERCENT = 110;

    private final List<PlacementHost> hosts;
    private final int[] owners;

    private HomePlacement(List<PlacementHost> hosts, int[] owners) {
        this.hosts = hosts;
        this.owners = owners;
    }

    /**
     * Computes the home hosts of {@code shards} shards. There must be at least one shard and one host, and the hosts
     * must have distinct addresses.
     */
    public static HomePlacement of(Collection<PlacementHost> hosts, int shards) {
        if (shards < 1) {
            throw new IllegalArgumentException("shards must be at least 1, was " + shards);
        }
        List<PlacementHost> sorted = sortAndValidate(hosts);
        ZoneIndex zones = ZoneIndex.of(sorted);
        int[] remainingCapacity =
                capacities(sorted.stream().mapToLong(PlacementHost::weight).toArray(), shards);
        int[] remainingZoneCapacity = capacities(zones.weights(), shards);
        int[] owners = new int[shards];
        Arrays.fill(owners, -1);
        for (ScoredPair scoredPair : pairsByDescendingScore(sorted, shards)) {
            int zone = zones.zoneOf(scoredPair.host);
            if (owners[scoredPair.shard] < 0
                    && remainingCapacity[scoredPair.host] > 0
                    && remainingZoneCapacity[zone] > 0) {
                owners[scoredPair.shard] = scoredPair.host;
                remainingCapacity[scoredPair.host]--;
                remainingZoneCapacity[zone]--;
            }
        }
        return new HomePlacement(sorted, owners);
    }

    /** Returns the address of the shard's home host. */
    public String ownerOf(ShardId shard) {
        return hosts.get(owners[requireValidShard(shard)]).address();
    }

    /** Returns the shards whose home is {@code address}, or an empty set for an unknown address. */
    public SortedSet<ShardId> shardsOf(String address) {
        SortedSet<ShardId> shards = new TreeSet<>();
        for (int shard = 0; shard < owners.length; shard++) {
            if (hosts.get(owners[shard]).address().equals(address)) {
                shards.add(new ShardId(shard));
            }
        }
        return shards;
    }

    /** Returns the hosts, sorted by address. */
    public List<PlacementHost> hosts() {
        return hosts;
    }

    public int shardCount() {
        return owners.length;
    }

    /** Returns the maximum number of shards for a host or zone of the given weight, out of {@code shards} in total. */
    static int capacity(long weight, long totalWeight, int shards) {
        long percent = (long) LOAD_BOUND_PERCENT * weight * shards;
        long divisor = 100 * totalWeight;
        return Math.toIntExact((percent + divisor - 1) / divisor);
    }

    /** Returns the shard's number after checking that it is in range. */
    int requireValidShard(ShardId shard) {
        if (shard.number() >= owners.length) {
            throw new IllegalArgumentException("shard must be below " + owners.length + ", was " + shard);
        }
        return shard.number();
    }

    /** Returns the index of the shard's home host in {@link #hosts}. */
    int homeIndexOf(int shard) {
        return owners[shard];
    }

    /**
     * Returns the rendezvous score of a shard on the host at the given index. Scores are unsigned, and higher is
     * better.
     */
    long affinityScore(int host, int shard) {
        return score(
                XxHash64.hash(hosts.get(host).address()), hosts.get(host).weight(), XxHash64.hash("shard-" + shard));
    }

    private static List<PlacementHost> sortAndValidate(Collection<PlacementHost> hosts) {
        List<PlacementHost> sorted = new ArrayList<>(hosts);
        if (sorted.isEmpty()) {
            throw new IllegalArgumentException("hosts must not be empty");
        }
        Collections.sort(sorted);
        for (int index = 1; index < sorted.size(); index++) {
            if (sorted.get(index).address().equals(sorted.get(index - 1).address())) {
                throw new IllegalArgumentException("hosts must not share an address, but two are at "
                        + sorted.get(index).address());
            }
        }
        return Collections.unmodifiableList(sorted);
    }

    private static int[] capacities(long[] weights, int shards) {
        long totalWeight = Arrays.stream(weights).sum();
        return Arrays.stream(weights)
                .mapToInt(weight -> capacity(weight, totalWeight, shards))
                .toArray();
    }

    /** Breaks ties by shard and then by host, so that the order is total. */
    private static List<ScoredPair> pairsByDescendingScore(List<PlacementHost> hosts, int shards) {
        long[] shardHashes = new long[shards];
        for (int shard = 0; shard < shards; shard++) {
            shardHashes[shard] = XxHash64.hash("shard-" + shard);
        }
        List<ScoredPair> pairs = new ArrayList<>(hosts.size() * shards);
        for (int host = 0; host < hosts.size(); host++) {
            long hostHash = XxHash64.hash(hosts.get(host).address());
            for (int shard = 0; shard < shards; shard++) {
                long score = score(hostHash, hosts.get(host).weight(), shardHashes[shard]);
                pairs.add(new ScoredPair(score, shard, host));
            }
        }
        Collections.sort(pairs);
        return pairs;
    }

    /**
     * A host of weight w draws w hashes and keeps the highest, so it wins as often as w hosts of weight 1. The usual
     * weighting by a logarithm is avoided because floating-point results may differ in the last bit between JVMs.
     */
    private static long score(long hostHash, int weight, long shardHash) {
        long best = 0;
        for (int draw = 0; draw < weight; draw++) {
            long drawn = XxHash64.avalanche(XxHash64.avalanche(hostHash + draw) ^ shardHash);
            best = Long.compareUnsigned(drawn, best) > 0 ? drawn : best;
        }
        return best;
    }

    private record ScoredPair(long score, int shard, int host) implements Comparable<ScoredPair> {
        @Override
        public int compareTo(ScoredPair other) {
            int byScore = Long.compareUnsigned(other.score, score);
            if (byScore != 0) {
                return byScore;
            }
            return shard != other.shard ? Integer.compare(shard, other.shard) : Integer.compare(host, other.host);
        }
    }
}
