package dev.muster.sharding.cluster.placement;

import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.membership.NodeLease;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.cluster.release.ReleaseRoles;
import dev.muster.sharding.pekko.BatchAllocationStrategy;
import dev.muster.sharding.pekko.DrainSchedule;
import dev.muster.sharding.pekko.Members;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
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
import org.slf4j.Logger;
import scala.collection.immutable.IndexedSeq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;

/**
 * Implements Pekko's shard allocation strategy on top of {@link PlacementPolicy}, translating between region actors and
 * host addresses. The shard coordinator calls it on its own thread. If no region can be chosen, the returned future
 * fails and Pekko retries.
 */
public final class ConsistentHashAllocation extends ShardCoordinator.AbstractShardAllocationStrategy
        implements BatchAllocationStrategy {
    private static final Logger LOG = OneLineLogger.of(ConsistentHashAllocation.class);
    private static final Set<MemberStatus> UP_STATUSES =
            Set.of(MemberStatus.up(), MemberStatus.shuttingDown(), MemberStatus.shutDown());

    private final Cluster cluster;
    private final NodeLease lease;
    private final PlacementPolicy policy;
    private final Function<SortedMap<String, SortedSet<ShardId>>, CompletionStage<Collection<ShardId>>> prepareHandOffs;
    private final ShardBalancing balancing;
    private final ShardMoveStats moveStats;
    private final StoreAccessTable storeAccess;
    private final UnreadShardTable unreadShards;
    private final AnnouncedDrains drains;
    private final String typeName;
    private final ProtocolRegistry protocols;
    private volatile @Nullable CachedPlacement cachedPlacement;

    /**
     * Creates the strategy for one entity type.
     *
     * @param prepareHandOffs quiesces the given shards on their hosts and returns those that quiesced; only these are
     *     moved
     * @throws IllegalArgumentException if the roles of this node contain two weights, two zones or an invalid value
     */
    public ConsistentHashAllocation(
            ActorSystem system,
            ShardingSettings settings,
            String typeName,
            ShardBalancing balancing,
            Function<SortedMap<String, SortedSet<ShardId>>, CompletionStage<Collection<ShardId>>> prepareHandOffs) {
        this.cluster = Cluster.get(system);
        this.lease = NodeLease.of(Adapter.toTyped(system));
        this.policy = new PlacementPolicy(settings.shards(), settings.movesAtOnce());
        this.typeName = typeName;
        this.protocols = ProtocolRegistry.of(system);
        this.balancing = balancing;
        this.drains = AnnouncedDrains.of(system);
        this.moveStats = ShardMoveStats.of(system);
        this.storeAccess = StoreAccess.of(system).table();
        this.unreadShards = UnreadShards.of(system).table();
        this.prepareHandOffs = prepareHandOffs;
        HostRoles.parse(hostAndPort(cluster.selfAddress()), cluster.getSelfRoles());
    }

    /**
     * Completes once no removed member can still act for its entities, which is immediately if Muster downed the
     * member. It never completes if no hosting member has a region: Pekko itself does not allocate without regions, and
     * it would log an error for every failed future.
     */
    @Override
    public Future<ActorRef> allocateShard(
            ActorRef requester, String shardId, Map<ActorRef, IndexedSeq<String>> currentShardAllocations) {
        return FutureConverters.asScala(
                regionsOfHosts(cluster.state(), currentShardAllocations).isEmpty()
                        ? new CompletableFuture<>()
                        : lease.othersEnded().thenApply(ended -> regionFor(shardId, currentShardAllocations)));
    }

    /**
     * Chooses a region for each of the unassigned shards. Returns an empty map in the cases where
     * {@link #allocateShard} would wait or fail.
     */
    @Override
    public Map<String, ActorRef> allocateShards(Set<String> shardIds, Map<ActorRef, IndexedSeq<String>> allocations) {
        boolean mayPlace = lease.othersEnded().toCompletableFuture().isDone();
        // The journal may remember shards from a cluster that was configured with more shards.
        SortedSet<ShardId> shards = parseShardIds(shardIds);
        shards.removeIf(shard -> shard.number() >= policy.shards());
        return mayPlace && !shards.isEmpty() ? regionsFor(shards, allocations) : Map.of();
    }

    /**
     * Returns the shards to allocate before they are requested: all or none, as decided by
     * {@link PlacementPolicy#shouldPreallocateAll}. None are allocated during planned moves, because they would take
     * the room on the targets.
     */
    @Override
    public List<String> shardsToPreallocate(Map<ActorRef, IndexedSeq<String>> allocations) {
        CurrentClusterState state = cluster.state();
        SortedMap<String, Collection<ShardId>> hosted = shardsByAddress(regionsOfHosts(state, allocations));
        List<PlacementMember> peers = targetMembers(state, hosted.keySet());
        return policy.shouldPreallocateAll(hosted, peers)
                        && balancing.plannedHosts(typeName, peers).isEmpty()
                ? allShards()
                : List.of();
    }

    @Override
    public List<String> allShards() {
        return IntStream.range(0, policy.shards()).mapToObj(Integer::toString).toList();
    }

    @Override
    public DrainSchedule.@Nullable Announcement announcementOf(ActorRef region) {
        return drains.find(addressOf(region), typeName);
    }

    private ActorRef regionFor(String shardId, Map<ActorRef, IndexedSeq<String>> allocations) {
        ActorRef region =
                regionsFor(parseShardIds(Set.of(shardId)), allocations).get(shardId);
        if (region == null) {
            throw new IllegalStateException("Cannot allocate shard [" + shardId + "]: none of the hosts "
                    + shardsByAddress(regionsOfHosts(cluster.state(), allocations))
                            .keySet() + " is up and reachable");
        }
        return region;
    }

    private Map<String, ActorRef> regionsFor(SortedSet<ShardId> shards, Map<ActorRef, IndexedSeq<String>> allocations) {
        CurrentClusterState state = cluster.state();
        Map<ActorRef, IndexedSeq<String>> hostRegions = regionsOfHosts(state, allocations);
        SortedMap<String, ActorRef> regions = new TreeMap<>();
        hostRegions.keySet().forEach(region -> regions.put(addressOf(region), region));
        List<PlacementMember> peers = targetMembers(state, regions.keySet());
        Map<String, ActorRef> homes = new TreeMap<>();
        balancing.placeTogether(PlacementRoles.typesPlacedWith(state.getMembers(), typeName), policy);
        placementFor(regions.keySet(), peers)
                .map(placement -> new ShardLayout(placement, shardsByAddress(hostRegions), Set.of(), peers))
                .ifPresent(layout -> balancing
                        .hostsFor(typeName, shards, policy, layout)
                        .forEach((shard, address) -> homes.put(shard.toString(), regions.get(address))));
        placeOnReaders(shards, shardsByAddress(hostRegions), peers)
                .forEach((shard, address) -> homes.put(shard.toString(), regions.get(address)));
        return homes;
    }

    /** Returns the host for each of the shards that only some releases can read. */
    private Map<ShardId, String> placeOnReaders(
            SortedSet<ShardId> shards, SortedMap<String, Collection<ShardId>> hosted, List<PlacementMember> peers) {
        Map<List<String>, SortedSet<ShardId>> byReaders = new LinkedHashMap<>();
        findReaders(peers, hosted.keySet()).forEach((shard, readers) -> {
            if (shards.contains(shard)) {
                byReaders.computeIfAbsent(readers, same -> new TreeSet<>()).add(shard);
            }
        });
        Map<ShardId, String> hosts = new TreeMap<>();
        byReaders.forEach((readers, ofReaders) -> policy.computePlacement(Set.copyOf(readers), peers)
                .ifPresent(placement ->
                        hosts.putAll(ShardAllocation.of(placement, hosted).hostsFor(ofReaders))));
        return hosts;
    }

    private SortedMap<ShardId, List<String>> findReaders(List<PlacementMember> peers, Set<String> registered) {
        Map<String, String> releaseByHost = new TreeMap<>();
        cluster.state()
                .getMembers()
                .forEach(member ->
                        releaseByHost.put(hostAndPort(member.address()), ReleaseRoles.protocolHash(member.getRoles())));
        return unreadShards.findReaders(typeName, releaseByHost, eligibleHosts(peers, registered));
    }

    /**
     * Returns the shards that should move. Pekko starts moving them when the future completes, and may call this method
     * again in the meantime.
     *
     * <p>Balancing pauses while a host without the store has not been evacuated. It then continues without that host.
     * It also pauses while a shard has data that only a newer release can read, which it would move back to an old host.
     */
    @Override
    public Future<Set<String>> rebalance(
            Map<ActorRef, IndexedSeq<String>> currentShardAllocations, Set<String> rebalanceInProgress) {
        CurrentClusterState state = cluster.state();
        SortedMap<String, Collection<ShardId>> hosted = shardsByAddress(regionsOfHosts(state, currentShardAllocations));
        List<PlacementMember> peers = hostsWithLeavers(state, hosted.keySet());
        balancing.placeTogether(PlacementRoles.typesPlacedWith(state.getMembers(), typeName), policy);
        List<String> evacuating = hostsToEvacuate(peers, hosted.keySet());
        evacuating.forEach(this::markEvacuated);
        long nowNanos = System.nanoTime();
        List<String> evacuated = storeAccess.evacuatedHosts(typeName, nowNanos);
        if (!evacuated.containsAll(storeAccess.blockedHosts(typeName, nowNanos))
                || !shardsOn(evacuated, hosted).isEmpty()) {
            balancing.suspend(typeName);
            // As when a node leaves, each shard quiesces once Pekko stops it. Preparing the hand-off would start the
            // shard's owner actor, which needs the store if entities are remembered.
            Set<String> due = shardsOn(evacuating, hosted);
            due.removeAll(rebalanceInProgress);
            moveStats.record(MoveCause.STORE, due.size());
            return Futures.successful(due);
        }
        SortedMap<ShardId, List<String>> readers =
                findReaders(targetMembersWithStore(state, hosted.keySet()), hosted.keySet());
        if (!readers.isEmpty()) {
            balancing.suspend(typeName);
            Set<String> unread =
                    state.getUnreachable().isEmpty() ? findUnread(readers, hosted, peers) : new TreeSet<>();
            unread.removeAll(rebalanceInProgress);
            moveStats.record(MoveCause.RELEASE, unread.size());
            return Futures.successful(unread);
        }
        List<String> stalling = stallingHosts(targetMembersWithStore(state, hosted.keySet()), hosted.keySet());
        Set<String> stalled = shardsOn(stalling, hosted);
        if (!stalled.isEmpty() && state.getUnreachable().isEmpty()) {
            balancing.suspend(typeName);
            stalled.removeAll(rebalanceInProgress);
            moveStats.record(balancing.moveCause(typeName), stalled.size());
            return Futures.successful(stalled);
        }
        List<String> excluded = new ArrayList<>(evacuated);
        excluded.addAll(stalling);
        List<String> unready = storeAccess.hostsToAvoid(typeName, eligibleHosts(peers, hosted.keySet()), nowNanos);
        Map<String, SortedSet<ShardId>> unreadySurplus =
                rebalanceInProgress.isEmpty() ? policy.shardsAboveAverage(unready, hosted, peers) : Map.of();
        excluded.addAll(unready);
        hosted.keySet().removeAll(excluded);
        return balance(hosted, excludeHosts(peers, excluded), unreadySurplus, rebalanceInProgress);
    }

    /** Returns the shards whose host cannot read them. One that is leaving hands its shards off by itself. */
    private static Set<String> findUnread(
            Map<ShardId, List<String>> readers, Map<String, Collection<ShardId>> hosted, List<PlacementMember> peers) {
        return eligibleHosts(peers, hosted.keySet()).stream()
                .flatMap(host -> hosted.getOrDefault(host, List.of()).stream()
                        .filter(shard ->
                                !readers.getOrDefault(shard, List.of(host)).contains(host)))
                .map(ShardId::toString)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** A hand-off needs a reply from every region, so none starts while a member is unreachable. */
    private List<String> hostsToEvacuate(List<PlacementMember> peers, Set<String> registered) {
        return cluster.state().getUnreachable().isEmpty()
                ? storeAccess.hostsToEvacuate(typeName, eligibleHosts(peers, registered), System.nanoTime())
                : List.of();
    }

    private void markEvacuated(String host) {
        if (storeAccess.markEvacuated(host)) {
            LOG.warn(
                    "Moving the shards of stored entities away from [{}], because it has been unable to use the store for {} s while other nodes can. Check its connection to the store. It gets shards again {} s after it recovers.",
                    host,
                    StoreAccessTable.EVACUATION_DELAY.toSeconds(),
                    StoreAccessTable.RETURN_DELAY.toSeconds());
        }
    }

    /** Returns the members that host the type, except those that lack the store or have not been ready yet. */
    private List<PlacementMember> targetMembersWithStore(CurrentClusterState state, Set<String> registered) {
        List<PlacementMember> peers = hostsWithLeavers(state, registered);
        return excludeHosts(
                peers, storeAccess.hostsToAvoid(typeName, eligibleHosts(peers, registered), System.nanoTime()));
    }

    private List<PlacementMember> targetMembers(CurrentClusterState state, Set<String> registered) {
        List<PlacementMember> peers = targetMembersWithStore(state, registered);
        return excludeHosts(peers, stallingHosts(peers, registered));
    }

    /** Returns the hosts. One that has announced its leave counts as leaving, unless no other can take shards. */
    private List<PlacementMember> hostsWithLeavers(CurrentClusterState state, Set<String> registered) {
        List<PlacementMember> peers = hostingMembers(state, typeName, registered);
        Set<String> leaving = new HashSet<>();
        for (Member member : state.getMembers()) {
            if (drains.isLeaving(member)) {
                leaving.add(hostAndPort(member.address()));
            }
        }
        return leaving.containsAll(eligibleHosts(peers, registered))
                ? peers
                : peers.stream()
                        .map(peer -> leaving.contains(peer.address())
                                ? new PlacementMember(peer.host(), PlacementMember.Eligibility.JOINING_OR_LEAVING)
                                : peer)
                        .toList();
    }

    private List<String> stallingHosts(List<PlacementMember> peers, Set<String> registered) {
        return ShareHosts.mayStallHere(typeName, protocols)
                ? ShareHosts.hostsToLeave(
                        cluster.selfMember(), cluster.state().getMembers(), eligibleHosts(peers, registered))
                : List.of();
    }

    private static List<String> eligibleHosts(List<PlacementMember> peers, Set<String> registered) {
        return peers.stream()
                .filter(PlacementPolicy::isEligible)
                .map(PlacementMember::address)
                .filter(registered::contains)
                .toList();
    }

    private static List<PlacementMember> excludeHosts(List<PlacementMember> peers, List<String> hosts) {
        return peers.stream().filter(peer -> !hosts.contains(peer.address())).toList();
    }

    private static Set<String> shardsOn(List<String> hosts, Map<String, Collection<ShardId>> hosted) {
        return hosts.stream()
                .flatMap(host -> hosted.getOrDefault(host, List.of()).stream())
                .map(ShardId::toString)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the shards that should move to balance the hosts and have been quiesced. */
    private Future<Set<String>> balance(
            SortedMap<String, Collection<ShardId>> hosted,
            List<PlacementMember> peers,
            Map<String, SortedSet<ShardId>> unreadySurplus,
            Set<String> rebalanceInProgress) {
        Optional<HomePlacement> placement = placementFor(hosted.keySet(), peers);
        if (placement.isEmpty()) {
            balancing.suspend(typeName);
            return Futures.successful(Set.of());
        }
        ShardLayout layout = new ShardLayout(placement.get(), hosted, parseShardIds(rebalanceInProgress), peers);
        SortedSet<ShardId> due = balancing.shardsToMove(typeName, policy, layout);
        SortedMap<String, SortedSet<ShardId>> dueByAddress = new TreeMap<>(unreadySurplus);
        hosted.forEach((address, shards) -> {
            SortedSet<ShardId> dueOnHost = new TreeSet<>(due);
            dueOnHost.retainAll(shards);
            if (!dueOnHost.isEmpty()) {
                dueByAddress.put(address, dueOnHost);
            }
        });
        Optional<String> source = balancing.takeTurn(typeName, dueByAddress.keySet(), !rebalanceInProgress.isEmpty());
        if (source.isEmpty()) {
            return Futures.successful(Set.of());
        }
        dueByAddress.keySet().retainAll(Set.of(source.get()));
        MoveCause cause = balancing.moveCause(typeName);
        return FutureConverters.asScala(prepareHandOffs.apply(dueByAddress).thenApply(quiesced -> {
            moveStats.record(cause, quiesced.size());
            return quiesced.stream().map(ShardId::toString).collect(Collectors.toUnmodifiableSet());
        }));
    }

    /** Filters out the regions of members that only coordinate the entity type, or have another placement key. */
    private Map<ActorRef, IndexedSeq<String>> regionsOfHosts(
            CurrentClusterState state, Map<ActorRef, IndexedSeq<String>> allocations) {
        Set<String> nonHostAddresses = new TreeSet<>();
        Set<Member> hosts = new HashSet<>(PlacementRoles.agreeingHosts(state.getMembers(), typeName));
        state.getMembers().forEach(member -> {
            if (!hosts.contains(member)) {
                nonHostAddresses.add(hostAndPort(member.address()));
            }
        });
        Map<ActorRef, IndexedSeq<String>> hostRegions = new TreeMap<>(allocations);
        hostRegions.keySet().removeIf(region -> nonHostAddresses.contains(addressOf(region)));
        return hostRegions;
    }

    private SortedMap<String, Collection<ShardId>> shardsByAddress(Map<ActorRef, IndexedSeq<String>> allocations) {
        SortedMap<String, Collection<ShardId>> hosted = new TreeMap<>();
        allocations.forEach((region, shards) -> hosted.computeIfAbsent(addressOf(region), address -> new ArrayList<>())
                .addAll(parseShardIds(CollectionConverters.asJava(shards))));
        return hosted;
    }

    /**
     * Reuses the last placement if its inputs are unchanged. A starting cluster needs it once per shard, and an idle
     * cluster once per second.
     */
    private Optional<HomePlacement> placementFor(Set<String> registered, List<PlacementMember> peers) {
        CachedPlacement cached = cachedPlacement;
        if (cached == null || !cached.registered.equals(registered) || !cached.peers.equals(peers)) {
            cached = new CachedPlacement(new TreeSet<>(registered), peers, policy.computePlacement(registered, peers));
            cachedPlacement = cached;
        }
        return cached.placement;
    }

    /**
     * Returns the members that host the entity type. The target release of a rollout is the release of the youngest
     * member that is up, reachable and has a registered region. This also covers rollbacks.
     */
    static List<PlacementMember> hostingMembers(CurrentClusterState state, String typeName, Set<String> registered) {
        Set<Member> unreachable = state.getUnreachable();
        List<Member> members = PlacementRoles.agreeingHosts(state.getMembers(), typeName);
        Optional<String> latestRelease = members.stream()
                .filter(member -> isUp(member) && !unreachable.contains(member))
                .filter(member -> registered.contains(hostAndPort(member.address())))
                .max(Comparator.comparingInt(Members::upNumber))
                .map(ConsistentHashAllocation::releaseOf);
        return members.stream()
                .map(member -> new PlacementMember(toHost(member), eligibilityOf(member, unreachable, latestRelease)))
                .sorted()
                .toList();
    }

    /** A member with contradictory roles fails to start its own regions, so its weight does not matter. */
    private static PlacementHost toHost(Member member) {
        String address = hostAndPort(member.address());
        try {
            return HostRoles.parse(address, member.getRoles());
        } catch (IllegalArgumentException contradictory) {
            return PlacementHost.at(address);
        }
    }

    private static PlacementMember.Eligibility eligibilityOf(
            Member member, Set<Member> unreachable, Optional<String> latestRelease) {
        if (!isUp(member)) {
            return PlacementMember.Eligibility.JOINING_OR_LEAVING;
        }
        if (unreachable.contains(member)) {
            return PlacementMember.Eligibility.UNREACHABLE;
        }
        boolean isLatest = latestRelease.map(releaseOf(member)::equals).orElse(true);
        return isLatest ? PlacementMember.Eligibility.ELIGIBLE : PlacementMember.Eligibility.OUTDATED;
    }

    /** Identifies a release by the configured application version together with the protocol hash. */
    private static String releaseOf(Member member) {
        return member.appVersion() + " " + ReleaseRoles.protocolHash(member.getRoles());
    }

    /** A member still counts as up while the whole cluster prepares to shut down, because it still serves requests. */
    private static boolean isUp(Member member) {
        return UP_STATUSES.contains(member.status());
    }

    private static SortedSet<ShardId> parseShardIds(Collection<String> names) {
        return names.stream().map(ShardId::parse).collect(Collectors.toCollection(TreeSet::new));
    }

    /** The actor path of a local region has no host, so this node's address is used for it. */
    private String addressOf(ActorRef region) {
        Address address = region.path().address();
        return hostAndPort(address.hasGlobalScope() ? address : cluster.selfAddress());
    }

    /** Formats the address like {@link dev.muster.membership.NodeId#address}. */
    public static String hostAndPort(Address address) {
        return address.getHost().orElseThrow() + ":" + address.getPort().orElseThrow();
    }

    private record CachedPlacement(
            Set<String> registered, List<PlacementMember> peers, Optional<HomePlacement> placement) {}
}
