package dev.muster.sharding.pekko;

import static scala.jdk.javaapi.CollectionConverters.asJava;
import static scala.jdk.javaapi.CollectionConverters.asScala;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.ActorIdentity;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Identify;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.sharding.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.DDataShardCoordinator;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$DomainEvent;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$GetShardHome;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$Register;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$ShardHomeAllocated;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$ShardHomeDeallocated;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$ShardHomes;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$ShardRegionTerminated;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$State;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$StateInitialized$;
import org.apache.pekko.cluster.sharding.ShardCoordinator$RebalanceWorker$ShardRegionTerminated;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.cluster.sharding.internal.RememberEntitiesCoordinatorStore.AddShard;
import org.apache.pekko.cluster.sharding.internal.RememberEntitiesProvider;
import org.apache.pekko.event.MarkerLoggingAdapter;
import org.apache.pekko.japi.pf.ReceiveBuilder;
import org.jspecify.annotations.Nullable;
import scala.Function1;
import scala.Option;
import scala.PartialFunction;
import scala.Product;
import scala.collection.immutable.IndexedSeq;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.DurationConverters;
import scala.runtime.BoxedUnit;

/**
 * The shard coordinator of one entity type. It extends Pekko's coordinator and uses the same replicated state and
 * messages, so either can take over from the other. It only changes how fast shards are placed:
 *
 * <ul>
 *   <li>The write that allocates one shard also allocates all other shards that are pending at that time.
 *   <li>The deallocation of a shard is written only together with its new home. A coordinator that takes over before
 *       that write restarts the shard at its old home.
 *   <li>The shards of a leaving node move in groups according to its {@link DrainSchedule}. The shards of a lost node
 *       are reallocated without waiting for requests.
 *   <li>It looks up the regions of new members instead of waiting for their next registration attempt.
 *   <li>A {@link HandOffWorker} moves a whole group of shards, and repeats lost messages.
 *   <li>It announces the shards that have moved, so that senders need not poll for them.
 *   <li>A read or write of its state that is repeated gets more time; see {@link StateRetries}.
 * </ul>
 *
 * <p>As in Pekko, a shard's home is published only after its write has succeeded. Queries are answered from
 * {@link #state()} during a write, so that state must never contain uncommitted allocations.
 */
final class CoordinatorActor extends DDataShardCoordinator {
    /** Keeps the messages of a group well within a frame. */
    private static final int MAX_GROUP_SIZE = 4096;

    private static final Duration DRAIN_CHECK_INTERVAL = Duration.ofMillis(100);
    private static final String REMEMBERED_SHARDS_CHILD = "RememberEntitiesStore";

    private final BatchAllocationStrategy allocation;

    private final RegionNodes nodes;
    private final Duration handOffTimeout;

    /** Null while Pekko's constructor sends the first read. */
    private final @Nullable StateRetries retries;

    private int writeAttempts;
    private final ActorRef ignoreRef =
            ((ExtendedActorSystem) context().system()).provider().ignoreRef();
    /** Unallocated shards that need a home. */
    private final Set<String> pendingShards = new HashSet<>();

    /** Those of them that have had a home. */
    private final Set<String> movingShards = new HashSet<>();

    private final Map<ActorRef, DrainSchedule> drainSchedules = new HashMap<>();
    /** The allocations that the current write contains in addition to the one that Pekko requested. */
    private Map<String, ActorRef> batch = Map.of();

    private enum DrainNextGroup implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        INSTANCE
    }

    CoordinatorActor(
            String typeName,
            ClusterShardingSettings settings,
            BatchAllocationStrategy allocation,
            RegionNodes nodes,
            ActorRef replicator,
            int majorityMinCap,
            Option<RememberEntitiesProvider> rememberedShards) {
        super(typeName, settings, allocation, replicator, majorityMinCap, rememberedShards);
        this.allocation = allocation;
        this.nodes = nodes;
        this.retries = new StateRetries(
                cluster(),
                typeName,
                settings.tuningParameters(),
                majorityMinCap,
                request -> replicator.tell(request, self()));

        this.handOffTimeout =
                DurationConverters.toJava(settings.tuningParameters().handOffTimeout());
    }

    /** Keeps Pekko's class as the logger name, because all messages logged here come from Pekko. */
    @Override
    public MarkerLoggingAdapter log() {
        ExtendedActorSystem system = (ExtendedActorSystem) context().system();
        return new MarkerLoggingAdapter(
                system.eventStream(), super.log().logSource(), DDataShardCoordinator.class, system.logFilter());
    }

    /**
     * Skips the half second that Pekko waits for termination notices of regions. A sender that is routed to a
     * terminated region detects that and locates the shard again.
     */
    @Override
    public void watchStateActors() {
        super.watchStateActors();
        self().tell(ShardCoordinator$Internal$StateInitialized$.MODULE$, self());
    }

    /**
     * Pekko would send a message for each shard, and repeat it until the shard has started. Only remembered entities need
     * that, because a region gets all homes in one message when it registers.
     */
    @Override
    public void stateInitialized() {
        if (state().rememberEntities()) {
            super.stateInitialized();
        }
    }

    @Override
    public void activate() {
        super.activate();
        cluster().subscribe(self(), ClusterEvent.initialStateAsEvents(), ClusterEvent.MemberUp.class);
        // The previous coordinator may have allocated shards while it could not store them.
        Option<ActorRef> list = context().child(REMEMBERED_SHARDS_CHILD);
        if (list.isDefined()) {
            asJava(state().shards()).keySet().forEach(shard -> list.get().tell(new AddShard(shard), ignoreRef));
        }
    }

    @Override
    public PartialFunction<Object, BoxedUnit> active() {
        return ReceiveBuilder.create()
                .match(Product.class, this::isRebalanceTickDuringDrain, tick -> {})
                .match(ClusterEvent.MemberUp.class, up -> identifyRegion(up.member()))
                .match(ActorIdentity.class, found -> found.getActorRef().ifPresent(this::registerRegion))
                .matchEquals(DrainNextGroup.INSTANCE, next -> drainNextGroups())
                .match(ShardCoordinator$Internal$StateInitialized$.class, late -> {})
                .build()
                .onMessage()
                .orElse(super.active());
    }

    /**
     * A leaving node is still up, so a rebalance would treat it as below quota. The tick is matched by name because its
     * class is private to Pekko.
     */
    private boolean isRebalanceTickDuringDrain(Product message) {
        return gracefulShutdownInProgress().nonEmpty()
                && message.productPrefix().equals("RebalanceTick");
    }

    @Override
    public void continueRebalance(scala.collection.immutable.Set<String> shards) {
        startHandOff(asJava(shards));
    }

    private void startHandOff(Collection<String> shards) {
        List<String> movable = shards.stream()
                .filter(shard -> state().shards().contains(shard)
                        && !rebalanceInProgress().contains(shard))
                .toList();
        for (int start = 0; start < movable.size(); start += MAX_GROUP_SIZE) {
            startWorker(movable.subList(start, Math.min(movable.size(), start + MAX_GROUP_SIZE)));
        }
    }

    private void startWorker(List<String> shards) {
        Map<String, ActorRef> owners = new LinkedHashMap<>();
        var waitingRegions = new HashMap<>(asJava(rebalanceInProgress()));
        for (String shard : shards) {
            owners.put(shard, state().shards().apply(shard));
            waitingRegions.put(shard, asScala(Set.<ActorRef>of()).toSet());
        }
        Set<ActorRef> regions = new HashSet<>(asJava(state().regions()).keySet());
        regions.addAll(asJava(state().regionProxies()));
        Props worker = Props.create(
                        HandOffWorker.class,
                        () -> new HandOffWorker(new GroupHandOff<>(owners, regions), nodes, handOffTimeout))
                .withDispatcher(context().props().dispatcher());
        rebalanceInProgress_$eq(scala.collection.immutable.Map.from(asScala(waitingRegions)));
        rebalanceWorkers_$eq(rebalanceWorkers().incl(context().actorOf(worker)).toSet());
    }

    private void identifyRegion(Member member) {
        if (member.dataCenter().equals(cluster().selfDataCenter())) {
            String region = self().path()
                    .parent() // the singleton
                    .parent() // its manager
                    .parent() // Pekko's guardian
                    .child(URLEncoder.encode(typeName(), StandardCharsets.UTF_8))
                    .toStringWithAddress(member.address());
            context().actorSelection(region).tell(new Identify(typeName()), self());
        }
    }

    private void registerRegion(ActorRef region) {
        if (!aliveRegions().contains(region)) {
            self().tell(new ShardCoordinator$Internal$Register(region), region);
        }
    }

    @Override
    public boolean handleGetShardHome(String shard) {
        boolean isHandled = super.handleGetShardHome(shard);
        if (!isHandled) {
            pendingShards.add(shard);
        }
        return isHandled;
    }

    @Override
    public <E extends ShardCoordinator$Internal$DomainEvent> void update(E event, Function1<E, BoxedUnit> apply) {
        writeAttempts = 0;
        if (event instanceof ShardCoordinator$Internal$ShardHomeDeallocated stopped) {
            pendingShards.add(stopped.shard());
            movingShards.add(stopped.shard());
            apply.apply(event);
            self().tell(DrainNextGroup.INSTANCE, self());
        } else if (event instanceof ShardCoordinator$Internal$ShardHomeAllocated first) {
            batch = allocateBatchWith(first);
            updateThen(event, apply, () -> onBatchWritten(first));
        } else if (event instanceof ShardCoordinator$Internal$ShardRegionTerminated ended) {
            List<String> orphans = shardsOf(ended.region());
            updateThen(event, apply, () -> reallocateShards(ended.region(), orphans));
        } else {
            super.update(event, apply);
        }
    }

    private <E extends ShardCoordinator$Internal$DomainEvent> void updateThen(
            E event, Function1<E, BoxedUnit> apply, Runnable afterwards) {
        super.update(event, written -> {
            apply.apply(written);
            afterwards.run();
            return BoxedUnit.UNIT;
        });
    }

    /**
     * Allocates the other shards to write together with {@code first}. With remembered entities, Pekko persists each
     * shard when it is first allocated, so only shards that it has already persisted can join the batch.
     */
    private Map<String, ActorRef> allocateBatchWith(ShardCoordinator$Internal$ShardHomeAllocated first) {
        ShardCoordinator$Internal$State table = state().updated(first);
        Map<ActorRef, IndexedSeq<String>> eligible = eligibleRegions(table);
        Set<String> shards = new HashSet<>(asJava(table.unallocatedShards()));
        if (!table.rememberEntities()) {
            shards.addAll(pendingShards);
            shards.addAll(allocation.shardsToPreallocate(eligible));
        }
        shards.removeIf(
                shard -> table.shards().contains(shard) || rebalanceInProgress().contains(shard));
        return allocation.allocateShards(shards, eligible);
    }

    /** Returns the regions that are neither shutting down nor terminating, with their shards. */
    private Map<ActorRef, IndexedSeq<String>> eligibleRegions(ShardCoordinator$Internal$State table) {
        Map<ActorRef, IndexedSeq<String>> regions = new HashMap<>(asJava(table.regions()));
        regions.keySet().removeAll(asJava(gracefulShutdownInProgress()));
        regions.keySet().removeAll(asJava(regionTerminationInProgress()));
        return regions;
    }

    /**
     * Adds the batch to the state only while it is sent. Pekko calls this to write its state with the event applied,
     * and again after each timeout.
     */
    @Override
    public void sendCoordinatorStateUpdate(ShardCoordinator$Internal$DomainEvent event) {
        ShardCoordinator$Internal$State written = state();
        applyBatch();
        if (writeAttempts > 0 && retries != null) {
            retries.repeatWrite(state().updated(event), event, writeAttempts);
        } else {
            super.sendCoordinatorStateUpdate(event);
        }
        writeAttempts++;
        state_$eq(written);
    }

    @Override
    public void getCoordinatorState() {
        if (retries == null) {
            super.getCoordinatorState();
        } else {
            retries.repeatRead();
        }
    }

    private void applyBatch() {
        batch.forEach((shard, region) ->
                state_$eq(state().updated(new ShardCoordinator$Internal$ShardHomeAllocated(shard, region))));
    }

    /**
     * Commits and publishes the batch. It also starts the owner actors of the shards that have moved, because their entities may have
     * due reminders or messages that no request would trigger.
     */
    private void onBatchWritten(ShardCoordinator$Internal$ShardHomeAllocated first) {
        applyBatch();
        Map<String, ActorRef> homes = new HashMap<>(batch);
        homes.put(first.shard(), first.region());
        batch = Map.of();
        broadcastHomes(homes);
        pendingShards.removeAll(homes.keySet());
        List<String> moved = new ArrayList<>();
        homes.forEach((shard, region) -> {
            boolean hasMoved = movingShards.remove(shard);
            if (hasMoved) {
                moved.add(shard);
            }
            if (hasMoved || state().rememberEntities()) {
                region.tell(new ShardRegion.StartEntity(shard), ActorRef.noSender());
            }
        });
        if (!moved.isEmpty()) {
            nodes.announceMoved(asJava(state().regions()).keySet(), moved);
        }
    }

    /**
     * Sends the new homes to all regions, which then start their own shards. A region that misses the message requests
     * a home when it needs it.
     */
    private void broadcastHomes(Map<String, ActorRef> homes) {
        Map<ActorRef, List<String>> byRegion = new HashMap<>();
        homes.forEach((shard, region) ->
                byRegion.computeIfAbsent(region, any -> new ArrayList<>()).add(shard));
        Map<ActorRef, Seq<String>> table = new HashMap<>();
        byRegion.forEach((region, shards) -> table.put(region, asScala(shards).toList()));
        Object message = new ShardCoordinator$Internal$ShardHomes(scala.collection.immutable.Map.from(asScala(table)));
        asJava(state().regions()).keySet().forEach(region -> region.tell(message, self()));
    }

    /** Pekko has notified only the workers that existed before the write. */
    private void reallocateShards(ActorRef lostRegion, List<String> shards) {
        pendingShards.addAll(shards);
        movingShards.addAll(shards);
        shards.forEach(shard -> self().tell(new ShardCoordinator$Internal$GetShardHome(shard), ignoreRef));
        Object ended = new ShardCoordinator$RebalanceWorker$ShardRegionTerminated(lostRegion);
        asJava(rebalanceWorkers()).forEach(worker -> worker.tell(ended, self()));
    }

    /** Drains a leaving region in groups. If no region remains, pacing has no benefit, so all shards stop at once. */
    @Override
    public void shutdownShards(ActorRef region, scala.collection.immutable.Set<String> shards) {
        if (eligibleRegions(state()).isEmpty()) {
            startHandOff(asJava(shards));
            return;
        }
        drainSchedules.put(
                region, new DrainSchedule(shards.size(), allocation.announcementOf(region), System.nanoTime()));
        drainNextGroups();
    }

    private void drainNextGroups() {
        drainSchedules.keySet().retainAll(asJava(gracefulShutdownInProgress()));
        if (!drainSchedules.isEmpty()) {
            timers().startSingleTimer(
                            DrainNextGroup.INSTANCE,
                            DrainNextGroup.INSTANCE,
                            DurationConverters.toScala(DRAIN_CHECK_INTERVAL));
        }
        List<String> group = new ArrayList<>();
        drainSchedules.forEach((region, schedule) -> group.addAll(
                schedule.takeNextGroup(shardsOf(region), rebalanceInProgress()::contains, System.nanoTime())));
        startHandOff(group);
    }

    private List<String> shardsOf(ActorRef region) {
        return asJava(state().regions().apply(region));
    }
}
