package dev.muster.benchmarks.balance;

import com.typesafe.config.ConfigFactory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.cluster.sharding.internal.LeastShardAllocationStrategy;
import org.apache.pekko.util.Version;
import scala.Option;
import scala.collection.immutable.IndexedSeq;
import scala.collection.immutable.Map$;
import scala.collection.immutable.Set$;
import scala.collection.immutable.SortedSet$;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Drives Pekko's actual {@code LeastShardAllocationStrategy} with simulated members. Like Pekko's coordinator, it
 * allocates one shard at a time and, after a membership change, rebalances until the strategy returns no more shards to
 * move.
 */
final class LeastShardPlacementModel implements PlacementModel, AutoCloseable {
    private static final int REBALANCE_ABSOLUTE_LIMIT = 20;
    private static final double REBALANCE_RELATIVE_LIMIT = 0.2;
    private static final String DATA_CENTER = "dc-default";

    private final int shards;
    private final ExtendedActorSystem system;
    private final Map<String, ActorRef> regions = new HashMap<>();
    private final Map<String, List<String>> shardsByNode = new LinkedHashMap<>();
    private final Strategy strategy = new Strategy();

    LeastShardPlacementModel(int shards) {
        this.shards = shards;
        this.system = (ExtendedActorSystem)
                ActorSystem.create("bench", ConfigFactory.parseString("""
                pekko.actor.provider = cluster
                pekko.remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
                pekko.loggers = []
                pekko.loglevel = OFF
                pekko.stdout-loglevel = OFF
                """).withFallback(ConfigFactory.load()));
    }

    @Override
    public void initialize(List<String> all) {
        shardsByNode.clear();
        all.forEach(node -> shardsByNode.put(node, new ArrayList<>()));
        for (int shard = 0; shard < shards; shard++) {
            allocate(Integer.toString(shard));
        }
    }

    @Override
    public void addNode(String node) {
        shardsByNode.put(node, new ArrayList<>());
        rebalance();
    }

    @Override
    public void removeNode(String node) {
        List<String> orphanedShards = shardsByNode.remove(node);
        if (orphanedShards == null) {
            throw new AssertionError("Unknown node " + node);
        }
        orphanedShards.forEach(this::allocate);
        rebalance();
    }

    @Override
    public List<String> shardOwners() {
        String[] owners = new String[shards];
        shardsByNode.forEach((node, all) -> all.forEach(shard -> owners[Integer.parseInt(shard)] = node));
        return List.of(owners);
    }

    @Override
    public void close() {
        system.terminate();
    }

    private void rebalance() {
        for (int attempt = 0; attempt < shards; attempt++) {
            List<String> moving =
                    CollectionConverters.asJava(completedValue(strategy.rebalance(allocations(), Set$.MODULE$.empty())))
                            .stream()
                            .sorted(Comparator.comparingInt(Integer::parseInt))
                            .toList();
            if (moving.isEmpty()) {
                return;
            }
            shardsByNode.values().forEach(all -> all.removeAll(moving));
            moving.forEach(this::allocate);
        }
        throw new AssertionError("Pekko's allocation strategy did not stop rebalancing");
    }

    private void allocate(String shard) {
        ActorRef region = completedValue(
                strategy.allocateShard(regionOf(shardsByNode.keySet().iterator().next()), shard, allocations()));
        Address address = region.path().address();
        String node = address.getHost().orElseThrow() + ":" + address.getPort().orElseThrow();
        shardsByNode.computeIfAbsent(node, any -> new ArrayList<>()).add(shard);
    }

    private scala.collection.immutable.Map<ActorRef, IndexedSeq<String>> allocations() {
        Map<ActorRef, IndexedSeq<String>> all = new LinkedHashMap<>();
        shardsByNode.forEach((node, nodeShards) -> all.put(
                regionOf(node),
                CollectionConverters.asScala(List.copyOf(nodeShards)).toIndexedSeq()));
        return Map$.MODULE$.from(CollectionConverters.asScala(all));
    }

    private ActorRef regionOf(String node) {
        return regions.computeIfAbsent(
                node, any -> system.provider().resolveActorRef("pekko://bench@" + node + "/system/sharding/Counter"));
    }

    private static <T> T completedValue(Future<T> future) {
        return future.value().get().get();
    }

    /** Pekko's strategy, with a cluster state in which every simulated node is Up. */
    private final class Strategy extends LeastShardAllocationStrategy {
        Strategy() {
            super(REBALANCE_ABSOLUTE_LIMIT, REBALANCE_RELATIVE_LIMIT);
        }

        @Override
        public CurrentClusterState clusterState() {
            List<Member> members =
                    shardsByNode.keySet().stream().map(this::memberOf).toList();
            return new CurrentClusterState(
                    SortedSet$.MODULE$.from(CollectionConverters.asScala(members), Member.ordering()),
                    Set$.MODULE$.empty(),
                    Set$.MODULE$.empty(),
                    Option.empty(),
                    Map$.MODULE$.empty(),
                    Set$.MODULE$.empty(),
                    Set$.MODULE$.empty());
        }

        @Override
        public Member selfMember() {
            return memberOf(shardsByNode.keySet().iterator().next());
        }

        private Member memberOf(String node) {
            Address address = AddressFromURIString.parse("pekko://bench@" + node);
            return new Member(
                    new UniqueAddress(address, 1L),
                    1,
                    MemberStatus.up(),
                    Set$.MODULE$.<String>empty().$plus(DATA_CENTER),
                    Version.Zero());
        }
    }
}
