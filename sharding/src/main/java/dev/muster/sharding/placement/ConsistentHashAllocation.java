package dev.muster.sharding.placement;

import dev.muster.membership.NodeLease;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.release.ReleaseRoles;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.sharding.ShardCoordinator;
import org.apache.pekko.dispatch.Futures;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.IndexedSeq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;

/**
 * Pekko's question where shards go, answered by {@link Moves}: translates regions to addresses and back. The shard
 * coordinator calls it, from its own thread; an answer that cannot be given fails its future, which Pekko retries.
 */
public final class ConsistentHashAllocation extends ShardCoordinator.AbstractShardAllocationStrategy {
    private static final Set<MemberStatus> UP =
            Set.of(MemberStatus.up(), MemberStatus.shuttingDown(), MemberStatus.shutDown());

    private final Cluster cluster;
    private final NodeLease lease;
    private final Moves moves;
    private final Function<SortedMap<String, SortedSet<ShardId>>, CompletionStage<Collection<ShardId>>> handOffs;
    private final String typeName;
    private volatile @Nullable Answered last;

    /**
     * For the shards of the entity type {@code typeName}.
     *
     * @param handOffs brings shards to rest where they are, and says which of them are: only they are moved
     * @throws IllegalArgumentException if the roles of this node say two weights or two zones, or none that exists
     */
    public ConsistentHashAllocation(
            ActorSystem system,
            ShardingSettings settings,
            String typeName,
            Function<SortedMap<String, SortedSet<ShardId>>, CompletionStage<Collection<ShardId>>> handOffs) {
        this.cluster = Cluster.get(system);
        this.lease = NodeLease.of(Adapter.toTyped(system));
        this.moves = new Moves(settings.shards(), settings.movesAtOnce());
        this.typeName = typeName;
        this.handOffs = handOffs;
        HostRoles.read(hostAndPort(cluster.selfAddress()), cluster.getSelfRoles());
    }

    /**
     * Answers once no removed member can act any more, which is so at once where Muster has downed it. Never, when no region of a member that hosts
     * the type is left: Pekko does not ask either when it has no region, and writes an error for each answer that there is no host.
     */
    @Override
    public Future<ActorRef> allocateShard(
            ActorRef requester, String shardId, Map<ActorRef, IndexedSeq<String>> currentShardAllocations) {
        return FutureConverters.asScala(
                onHosts(cluster.state(), currentShardAllocations).isEmpty()
                        ? new CompletableFuture<>()
                        : lease.othersEnded().thenApply(ended -> regionFor(shardId, currentShardAllocations)));
    }

    /** A region for each of these shards, which have none; nothing where {@link #allocateShard} would wait or fail. */
    public Map<String, ActorRef> allocateShards(Set<String> shardIds, Map<ActorRef, IndexedSeq<String>> allocations) {
        boolean mayPlace = lease.othersEnded().toCompletableFuture().isDone();
        // A journal may remember shards of a cluster that had more.
        SortedSet<ShardId> shards = shardIds(shardIds);
        shards.removeIf(shard -> shard.number() >= moves.shards());
        return mayPlace && !shards.isEmpty() ? regionsFor(shards, allocations) : Map.of();
    }

    /** The shards that are worth placing before anybody asks for them, as {@link Moves#placesAll} says. */
    public List<String> neededSoon(Map<ActorRef, IndexedSeq<String>> allocations) {
        CurrentClusterState state = cluster.state();
        SortedMap<String, Collection<ShardId>> hosted = hosted(onHosts(state, allocations));
        return moves.placesAll(hosted, peers(state, typeName, hosted.keySet()))
                ? IntStream.range(0, moves.shards()).mapToObj(Integer::toString).toList()
                : List.of();
    }

    private ActorRef regionFor(String shardId, Map<ActorRef, IndexedSeq<String>> allocations) {
        ActorRef region = regionsFor(shardIds(Set.of(shardId)), allocations).get(shardId);
        if (region == null) {
            throw new IllegalStateException("shard [" + shardId + "] has no host: none of "
                    + hosted(onHosts(cluster.state(), allocations)).keySet() + " is up and reachable");
        }
        return region;
    }

    private Map<String, ActorRef> regionsFor(SortedSet<ShardId> shards, Map<ActorRef, IndexedSeq<String>> allocations) {
        CurrentClusterState state = cluster.state();
        Map<ActorRef, IndexedSeq<String>> onHosts = onHosts(state, allocations);
        SortedMap<String, ActorRef> regions = new TreeMap<>();
        onHosts.keySet().forEach(region -> regions.put(addressOf(region), region));
        List<Peer> peers = peers(state, typeName, regions.keySet());
        Map<String, ActorRef> homes = new TreeMap<>();
        placement(regions.keySet(), peers)
                .ifPresent(placement -> moves.allocation(placement, hosted(onHosts), peers)
                        .hostsFor(shards)
                        .forEach((shard, address) -> homes.put(shard.toString(), regions.get(address))));
        return homes;
    }

    /** The shards that are due and at rest. Pekko begins to move them when the future is complete, and asks again meanwhile. */
    @Override
    public Future<Set<String>> rebalance(
            Map<ActorRef, IndexedSeq<String>> currentShardAllocations, Set<String> rebalanceInProgress) {
        CurrentClusterState state = cluster.state();
        SortedMap<String, Collection<ShardId>> hosted = hosted(onHosts(state, currentShardAllocations));
        List<Peer> peers = peers(state, typeName, hosted.keySet());
        SortedSet<ShardId> due = placement(hosted.keySet(), peers)
                .map(placement -> moves.due(placement, hosted, shardIds(rebalanceInProgress), peers))
                .orElseGet(TreeSet::new);
        if (due.isEmpty()) {
            return Futures.successful(Set.of());
        }
        SortedMap<String, SortedSet<ShardId>> leaving = new TreeMap<>();
        hosted.forEach((address, shards) -> {
            SortedSet<ShardId> some = new TreeSet<>(shards);
            some.retainAll(due);
            if (!some.isEmpty()) {
                leaving.put(address, some);
            }
        });
        return FutureConverters.asScala(handOffs.apply(leaving)
                .thenApply(atRest -> atRest.stream().map(ShardId::toString).collect(Collectors.toUnmodifiableSet())));
    }

    /** Without the regions of members that only coordinate the type. */
    private Map<ActorRef, IndexedSeq<String>> onHosts(
            CurrentClusterState state, Map<ActorRef, IndexedSeq<String>> allocations) {
        Set<String> others = new TreeSet<>();
        state.getMembers().forEach(member -> {
            if (!TypeRoles.isHost(member.getRoles(), typeName)) {
                others.add(hostAndPort(member.address()));
            }
        });
        Map<ActorRef, IndexedSeq<String>> onHosts = new TreeMap<>(allocations);
        onHosts.keySet().removeIf(region -> others.contains(addressOf(region)));
        return onHosts;
    }

    private SortedMap<String, Collection<ShardId>> hosted(Map<ActorRef, IndexedSeq<String>> allocations) {
        SortedMap<String, Collection<ShardId>> hosted = new TreeMap<>();
        allocations.forEach((region, shards) -> hosted.computeIfAbsent(addressOf(region), address -> new ArrayList<>())
                .addAll(shardIds(CollectionConverters.asJava(shards))));
        return hosted;
    }

    /** Answers as last time when nothing has changed: a cluster that starts asks once for each of its shards, and a quiet one every second. */
    private Optional<Placement> placement(Set<String> registered, List<Peer> peers) {
        Answered known = last;
        if (known == null || !known.registered.equals(registered) || !known.peers.equals(peers)) {
            known = new Answered(new TreeSet<>(registered), peers, moves.placement(registered, peers));
            last = known;
        }
        return known.placement;
    }

    /**
     * The members that host the type, as placement sees them. The release of the last one that came, and has a region to place shards on, is where a
     * rollout goes, also when that takes a release back.
     */
    static List<Peer> peers(CurrentClusterState state, String typeName, Set<String> registered) {
        Set<Member> unreachable = state.getUnreachable();
        List<Member> members = new ArrayList<>();
        state.getMembers().forEach(member -> {
            if (TypeRoles.isHost(member.getRoles(), typeName)) {
                members.add(member);
            }
        });
        Optional<String> latest = members.stream()
                .filter(member -> isUp(member) && !unreachable.contains(member))
                .filter(member -> registered.contains(hostAndPort(member.address())))
                .max(Comparator.comparingInt(Member::upNumber))
                .map(ConsistentHashAllocation::releaseOf);
        return members.stream()
                .map(member -> new Peer(host(member), standing(member, unreachable, latest)))
                .sorted()
                .toList();
    }

    /** A member whose roles contradict each other has refused to start its own regions, so its weight does not matter. */
    private static Host host(Member member) {
        String address = hostAndPort(member.address());
        try {
            return HostRoles.read(address, member.getRoles());
        } catch (IllegalArgumentException contradictory) {
            return Host.at(address);
        }
    }

    private static Peer.Standing standing(Member member, Set<Member> unreachable, Optional<String> latest) {
        if (!isUp(member)) {
            return Peer.Standing.CHANGING;
        }
        if (unreachable.contains(member)) {
            return Peer.Standing.UNREACHABLE;
        }
        boolean isLatest = latest.map(releaseOf(member)::equals).orElse(true);
        return isLatest ? Peer.Standing.SETTLED : Peer.Standing.OUTDATED;
    }

    /** Two releases differ in the version that somebody has set, or in what their nodes understand, or both. */
    private static String releaseOf(Member member) {
        return member.appVersion() + " " + ReleaseRoles.protocolHash(member.getRoles());
    }

    /** It stays so while the whole cluster prepares for its shutdown: requests are still answered then. */
    private static boolean isUp(Member member) {
        return UP.contains(member.status());
    }

    private static SortedSet<ShardId> shardIds(Collection<String> names) {
        return names.stream().map(ShardId::parse).collect(Collectors.toCollection(TreeSet::new));
    }

    /** A region on this node has a path without a host. */
    private String addressOf(ActorRef region) {
        Address address = region.path().address();
        return hostAndPort(address.hasGlobalScope() ? address : cluster.selfAddress());
    }

    /** The address as {@link dev.muster.membership.NodeId#address} writes it. */
    public static String hostAndPort(Address address) {
        return address.getHost().orElseThrow() + ":" + address.getPort().orElseThrow();
    }

    private record Answered(Set<String> registered, List<Peer> peers, Optional<Placement> placement) {}
}
