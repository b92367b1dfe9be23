package dev.muster.sharding.cluster.routing;

import dev.muster.entities.delivery.WakeupScheduleActor;
import dev.muster.entities.journal.Continuation;
import dev.muster.membership.NodeId;
import dev.muster.sharding.cluster.placement.ConsistentHashAllocation;
import dev.muster.sharding.cluster.placement.StoreAccess;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.sharding.ShardRegion;

/**
 * Starts the dormant shards of one entity type that have a stored wake-up schedule.
 *
 * <p>A shard's owner actor starts only when one of its entities receives a request or the coordinator moves the shard.
 * Until then, as after a full cluster restart, its reminders and outbox messages would not be processed. The host with
 * the lowest address therefore lists the shards without an owner actor every 20 seconds, and whenever the topology
 * changes. Hosts that have lost the store are passed over. {@link DormantShardScan} decides which shards to read.
 */
final class DormantShardScanner extends AbstractActorWithTimers {
    private static final Duration TICK_INTERVAL = Duration.ofSeconds(2);
    /**
     * The number of snapshots read per tick. It is raised if a scan would otherwise take more than
     * {@link #MAX_TICKS_PER_SCAN} ticks.
     */
    private static final int MIN_READS_PER_TICK = 64;

    private static final int MAX_TICKS_PER_SCAN = 8;

    private final Address self = Cluster.get(getContext().getSystem()).selfAddress();
    private final EntityRegion region;
    private final DormantShardScan scan = new DormantShardScan();

    private enum Tick {
        INSTANCE
    }

    /** The shard locations are unavailable, so the next tick queries them again. */
    private enum LocationQueryFailed {
        INSTANCE
    }

    /** The locations of the allocated shards, by shard id. */
    private record ShardLocations(Map<String, EntityRegion.ShardLocation> shards) {}

    /** The members reveal a host that has restarted at the same address between two ticks. */
    private record Topology(Set<Address> regions, Set<NodeId> members) {}

    private DormantShardScanner(EntityRegion region) {
        this.region = region;
    }

    static Props props(EntityRegion region) {
        return Props.create(DormantShardScanner.class, () -> new DormantShardScanner(region));
    }

    @Override
    public void preStart() {
        getTimers().startTimerWithFixedDelay(Tick.INSTANCE, Tick.INSTANCE, TICK_INTERVAL);
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .matchEquals(Tick.INSTANCE, tick -> queryRegionsIfNeeded())
                .match(
                        ShardRegion.CurrentRegions.class,
                        current -> advanceScan(region.node()
                                .retainHosts(
                                        current.getRegions(),
                                        region.typeContext().typeName())))
                .match(ShardLocations.class, locations -> enqueueDormantShards(locations.shards()))
                .matchEquals(LocationQueryFailed.INSTANCE, queryFailed -> scan.onLocationQueryFailed())
                .match(Continuation.class, continuation -> continuation.step().run())
                .matchAny(other -> {})
                .build();
    }

    private void queryRegionsIfNeeded() {
        if (scan.needsRegions(this::canScan)) {
            region.pekkoRegion().tell(ShardRegion.getCurrentRegionsInstance(), getSelf());
        }
    }

    private boolean canScan(NodeId host) {
        String typeName = region.typeContext().typeName();
        return region.node().otherAvailableHosts(typeName).contains(host)
                && !region.node().gracefulLeave().view().leavers().containsKey(host)
                && !StoreAccess.of(getContext().getSystem()).hasLostStore(typeName, host);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the outcome is sent to this actor
    private void advanceScan(Set<Address> regionAddresses) {
        List<Address> candidates = StoreAccess.of(getContext().getSystem())
                .retainHostsWithStore(region.typeContext().typeName(), regionAddresses);
        if (!candidates.contains(self) || !self.equals(Collections.min(candidates, Member.addressOrdering()))) {
            scan.suspend(candidates.stream()
                    .min(Member.addressOrdering())
                    .flatMap(host -> region.node().memberAt(ConsistentHashAllocation.hostAndPort(host)))
                    .orElse(null));
            return;
        }
        Topology topology =
                new Topology(regionAddresses, Set.copyOf(region.node().members()));
        if (scan.tryStartRound(topology, System.nanoTime())) {
            ActorRef actor = getSelf();
            region.queryShardLocations()
                    .whenComplete((owners, failure) -> actor.tell(
                            failure == null ? new ShardLocations(owners) : LocationQueryFailed.INSTANCE,
                            ActorRef.noSender()));
        }
        int maxReads = Math.max(MIN_READS_PER_TICK, region.routers().size() / MAX_TICKS_PER_SCAN);
        for (int count = 0; count < maxReads; count++) {
            checkNextShard();
        }
    }

    private void checkNextShard() {
        scan.takeNext()
                .ifPresent(shard -> Continuation.sendWhenComplete(
                        getSelf(),
                        WakeupScheduleActor.isStored(
                                getContext().getSystem(), region.typeContext().typeName(), shard),
                        isStored -> onChecked(shard, isStored),
                        cause -> scan.readAgain(shard)));
    }

    private void enqueueDormantShards(Map<String, EntityRegion.ShardLocation> locations) {
        Map<Integer, Optional<Address>> dormant = new LinkedHashMap<>();
        for (ShardRouter router : region.routers()) {
            EntityRegion.ShardLocation location = locations.get(router.shard().toString());
            if (location == null || !location.hasOwnerActor()) {
                dormant.put(
                        router.shard().number(),
                        Optional.ofNullable(location).map(EntityRegion.ShardLocation::address));
            }
        }
        scan.onDormantShards(dormant);
    }

    private void onChecked(int shard, boolean hasSchedule) {
        if (hasSchedule) {
            scan.readAgain(shard); // The request to start it may be lost.
            region.node().startShard(region, shard);
            // Only reads that find nothing count toward the limit of a tick, so overdue reminders do not wait for it.
            checkNextShard();
        }
    }
}
