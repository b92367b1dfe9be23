package dev.muster.sharding.cluster.routing;

import dev.muster.sharding.cluster.placement.StoreAccess;
import dev.muster.sharding.core.delivery.WakeupScheduleActor;
import dev.muster.sharding.core.journal.Continuation;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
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
 * the lowest address therefore checks the shards without an owner actor every 20 seconds, and whenever the set of
 * regions changes. Hosts that have lost the store are passed over.
 */
final class DormantShardScanner extends AbstractActorWithTimers {
    private static final Duration TICK_INTERVAL = Duration.ofSeconds(2);
    private static final long SCAN_INTERVAL_NANOS = Duration.ofSeconds(20).toNanos();
    /**
     * The number of snapshots read per tick. It is raised if a scan would otherwise take more than
     * {@link #MAX_TICKS_PER_SCAN} ticks.
     */
    private static final int MIN_READS_PER_TICK = 64;

    private static final int MAX_TICKS_PER_SCAN = 8;

    private final Address self = Cluster.get(getContext().getSystem()).selfAddress();
    private final EntityRegion region;
    private final Deque<Integer> uncheckedShards = new ArrayDeque<>();
    private Set<Address> lastRegionAddresses = Set.of();
    private long lastScanNanos;

    private enum Tick {
        INSTANCE
    }

    /** The shard locations are unavailable, so the next tick restarts the scan. */
    private enum LocationQueryFailed {
        INSTANCE
    }

    /** The locations of the allocated shards, by shard id. */
    private record ShardLocations(Map<String, EntityRegion.ShardLocation> shards) {}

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
                .matchEquals(
                        Tick.INSTANCE,
                        tick -> region.pekkoRegion().tell(ShardRegion.getCurrentRegionsInstance(), getSelf()))
                .match(
                        ShardRegion.CurrentRegions.class,
                        current -> advanceScan(region.node()
                                .retainHosts(
                                        current.getRegions(),
                                        region.typeContext().typeName())))
                .match(ShardLocations.class, locations -> enqueueDormantShards(locations.shards()))
                .matchEquals(LocationQueryFailed.INSTANCE, queryFailed -> lastRegionAddresses = Set.of())
                .match(Continuation.class, continuation -> continuation.step().run())
                .matchAny(other -> {})
                .build();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the outcome is sent to this actor
    private void advanceScan(Set<Address> regionAddresses) {
        long nowNanos = System.nanoTime();
        List<Address> candidates = StoreAccess.of(getContext().getSystem())
                .retainHostsWithStore(region.typeContext().typeName(), regionAddresses);
        if (!candidates.contains(self) || !self.equals(Collections.min(candidates, Member.addressOrdering()))) {
            return;
        }
        if (!regionAddresses.equals(lastRegionAddresses) || nowNanos - lastScanNanos >= SCAN_INTERVAL_NANOS) {
            lastRegionAddresses = regionAddresses;
            lastScanNanos = nowNanos;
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
        if (!uncheckedShards.isEmpty()) {
            int shard = uncheckedShards.remove();
            Continuation.sendWhenComplete(
                    getSelf(),
                    WakeupScheduleActor.isStored(
                            getContext().getSystem(), region.typeContext().typeName(), shard),
                    isStored -> onChecked(shard, isStored),
                    cause -> {}); // The next scan retries failed reads.
        }
    }

    private void enqueueDormantShards(Map<String, EntityRegion.ShardLocation> locations) {
        uncheckedShards.clear();
        for (ShardRouter router : region.routers()) {
            EntityRegion.ShardLocation location = locations.get(router.shard().toString());
            if (location == null || !location.hasOwnerActor()) {
                uncheckedShards.add(router.shard().number());
            }
        }
    }

    private void onChecked(int shard, boolean hasSchedule) {
        if (hasSchedule) {
            region.node().startShard(region, shard);
            // Only reads that find nothing count toward the limit of a tick, so overdue reminders do not wait for it.
            checkNextShard();
        }
    }
}
