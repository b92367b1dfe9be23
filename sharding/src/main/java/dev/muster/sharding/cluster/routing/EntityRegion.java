package dev.muster.sharding.cluster.routing;

import dev.muster.entities.entity.DeclaredQueries;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.entity.LocalEntities;
import dev.muster.entities.foundation.observation.EntityTypeObserver;
import dev.muster.entities.foundation.observation.HotKeysTracker;
import dev.muster.entities.foundation.request.AskRegistry;
import dev.muster.entities.foundation.request.PendingAsk;
import dev.muster.entities.foundation.subscription.Subscriptions;
import dev.muster.entities.foundation.threads.OnDemandTimer;
import dev.muster.entities.reference.EntityGateway;
import dev.muster.entities.reference.TellReplyTo;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.membership.NodeId;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.HotEntity;
import dev.muster.sharding.ShardView;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.cluster.handoff.HeldMessages;
import dev.muster.sharding.cluster.placement.ConsistentHashAllocation;
import dev.muster.sharding.cluster.placement.LoadReport;
import dev.muster.sharding.cluster.placement.ShardId;
import dev.muster.sharding.cluster.placement.TypePlacement;
import dev.muster.sharding.cluster.placement.UnreadShards;
import dev.muster.sharding.cluster.transport.StreamTransport;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.pattern.Patterns;
import org.jspecify.annotations.Nullable;
import scala.concurrent.duration.FiniteDuration;

/**
 * This node's view of one entity type: a {@link ShardRouter} for each shard, and the entities that are hosted here.
 * Thread safe.
 */
public final class EntityRegion implements EntityGateway {
    private static final FiniteDuration REGION_STATS_TIMEOUT = FiniteDuration.apply(2, TimeUnit.SECONDS);
    private static final Duration STATS_QUERY_TIMEOUT = Duration.ofSeconds(3);

    /** Just above the first backoff after a refused locate reply, so that the retry is due at the timer's first run. */
    private static final Duration LOCATE_RETRY_INTERVAL = Duration.ofMillis(65);

    private static final int MAX_UNANSWERED_REPORTED = 128;

    private final ShardingNode node;
    private final EntityTypeContext typeContext;
    private final boolean isHosting;
    private final LocalEntities entities;
    private final TypePlacement placement;
    private final List<ShardRouter> routers;
    private final HeldMessages.Counts heldMessageCounts;
    private final OnDemandTimer locateRetryTimer;

    /** The departures that wait for a route of this region, which has to be located even if it holds nothing. */
    private final AtomicInteger routeWatchers = new AtomicInteger();

    private final HotKeysTracker hotKeys;
    private final NoticeBatcher notices;
    private final CompletableFuture<ActorRef> pekkoRegion = new CompletableFuture<>();
    private final AtomicReference<@Nullable CompletableFuture<Map<String, ShardLocation>>> pendingLocationQuery =
            new AtomicReference<>();
    private final TellReplyTo tellReplyTo = new TellReplyTo(this);
    private volatile boolean isRegistered;

    /**
     * The node on which Pekko has started a shard.
     *
     * @param hasOwnerActor whether the shard's owner actor is running; it starts with the first message to the shard
     */
    record ShardLocation(Address address, boolean hasOwnerActor) {}

    /** Creates the region. It hosts no shards until {@link #start} is called. */
    EntityRegion(ShardingNode node, EntityTypeContext typeContext, ShardingSettings settings, boolean isHosting) {
        this.node = node;
        this.isHosting = isHosting;
        this.typeContext = typeContext;
        this.entities = new LocalEntities(
                node.system(),
                typeContext,
                node.asks().threads(),
                node.asks().budget(),
                node.memory(),
                node.cluster()::hasLease,
                node.self().address(),
                DeclaredQueries.of(node.system()).namesOf(typeContext.typeName()));
        this.placement = node.placementOf(typeContext.typeName());
        this.notices = new NoticeBatcher(node);
        this.hotKeys = new HotKeysTracker(settings.shards());
        this.heldMessageCounts = new HeldMessages.Counts(typeContext.settings().heldMessages());
        this.locateRetryTimer = new OnDemandTimer(
                OnDemandTimer.delayed(
                        node.system().scheduler(),
                        LOCATE_RETRY_INTERVAL,
                        node.system().dispatchers().lookup(StreamTransport.DISPATCHER)),
                this::retryLocateRequests,
                this::isLocating);
        this.routers = IntStream.range(0, settings.shards())
                .mapToObj(shard -> new ShardRouter(this, new ShardId(shard)))
                .toList();
    }

    /**
     * Starts hosting the entity type on this node. Pekko starts only the owner actors of shards; Muster manages the
     * entities itself.
     */
    void start(ShardingSettings settings) {
        UnreadShards unread = UnreadShards.of(node.system());
        typeContext.rollout().unreadValues().setOnEntityStopped(entityId -> {
            if (typeContext.rollout().hasOtherMembers()) {
                unread.report(typeContext.typeName(), placement.shardOf(entityId, routers.size()));
            }
        });
        pekkoRegion.complete(PekkoSharding.start(
                node,
                typeContext.typeName(),
                typeContext.settings().remember(),
                ShardOwnerActor.props(this),
                settings));
        node.system()
                .systemActorOf(
                        RegistrationActor.props(pekkoRegion(), () -> isRegistered = true),
                        "muster-registration-" + URLEncoder.encode(typeContext.typeName(), StandardCharsets.UTF_8));
        if (typeContext.protocol().isPersistent()) {
            node.system()
                    .systemActorOf(
                            DormantShardScanner.props(this),
                            "muster-sleeping-shards-"
                                    + URLEncoder.encode(typeContext.typeName(), StandardCharsets.UTF_8));
        }
    }

    /** Returns whether this region has ever registered with the coordinator, which it needs to locate shards. */
    public boolean isRegistered() {
        return isRegistered;
    }

    /** Sets the Pekko region of a call-only type. It receives no shards, and serves only location queries. */
    void attachPekkoRegion(ActorRef started) {
        pekkoRegion.complete(started);
    }

    /** Returns whether this node may host shards of the type; false if it only calls the type. */
    public boolean isHosting() {
        return isHosting;
    }

    /** Returns whether this node only calls the type, and no member hosts it. */
    boolean hasNoHost() {
        return !isHosting && !node.isHostedByAnyMember(typeContext.typeName());
    }

    /** Describes the condition of {@link #hasNoHost}, as a clause for an error message. */
    String describeNoHost() {
        return "no member hosts " + typeContext.typeName() + ", and this node only calls it";
    }

    NoticeBatcher notices() {
        return notices;
    }

    ShardingNode node() {
        return node;
    }

    /** Returns the entities that are hosted on this node. */
    LocalEntities entities() {
        return entities;
    }

    @Override
    public EntityTypeObserver observer() {
        return entities.observer();
    }

    @Override
    public EntityTypeContext typeContext() {
        return typeContext;
    }

    /** Returns Pekko's shard region actor on this node, which starts shards. */
    ActorRef pekkoRegion() {
        return pekkoRegion.join();
    }

    /** Returns the local entities that receive the most messages, hottest first. */
    public List<HotEntity> hotEntities() {
        return hotKeys.summarize().hottest();
    }

    /** Returns the local entities with unacknowledged outbox messages, the longest-waiting first. */
    public List<UnansweredMessages> unansweredMessages() {
        return routers.stream()
                .flatMap(router -> router.unansweredMessages().stream())
                .sorted(Comparator.comparing(UnansweredMessages::oldest))
                .limit(MAX_UNANSWERED_REPORTED)
                .toList();
    }

    /** Returns the status of every shard, ordered by shard number. */
    public List<ShardView> shardViews() {
        double[] perSecond = hotKeys.messageRatesByShard();
        return routers.stream()
                .map(router -> router.view(perSecond[router.shard().number()]))
                .toList();
    }

    /** Returns the load of the hosted shards since the previous call. Must not be called concurrently. */
    LoadReport takeLoadReport(long nowNanos) {
        double[] perSecond = hotKeys.takeRatesSinceLastCall(nowNanos);
        List<LoadReport.ShardRate> inUse = new ArrayList<>();
        for (ShardRouter router : routers) {
            double rate = perSecond[router.shard().number()];
            if (router.hasActiveEntities() || (rate > 0 && router.isHosted())) {
                inUse.add(new LoadReport.ShardRate(router.shard(), rate));
            }
        }
        return new LoadReport(inUse, inUse.isEmpty() ? null : busiestEntity());
    }

    /** Skips the entities that have moved away, whose rates take minutes to decay. */
    private LoadReport.@Nullable BusiestEntity busiestEntity() {
        for (HotEntity entity : hotEntities()) {
            ShardRouter router = router(entity.id());
            if (router.isHosted()) {
                double shardRate = hotKeys.messageRatesByShard()[router.shard().number()];
                double percent = 100 * (entity.perSecond() - entity.uncertainty()) / shardRate;
                return new LoadReport.BusiestEntity(entity.id(), router.shard(), (int) Math.min(100, percent));
            }
        }
        return null;
    }

    /** Returns the number of messages that are held on this node until their shard is located. */
    public int heldMessageCount() {
        return heldMessageCounts.total();
    }

    /** Counts a message to a local entity for hot-key detection. */
    void recordDelivery(String entityId, ShardId shard) {
        hotKeys.record(entityId, shard.number());
    }

    /** Returns the reply target for tells sent from this node. */
    @Override
    public TellReplyTo tellReplyTo() {
        return tellReplyTo;
    }

    HeldMessages newHeldMessages() {
        return new HeldMessages(asks().budget(), asks().idempotentCalls(), heldMessageCounts);
    }

    void tick(long nowNanos) {
        entities.tick(nowNanos);
        hotKeys.tick(nowNanos);
    }

    void onMessageHeld() {
        locateRetryTimer.arm();
    }

    void addRouteWatchers(int change) {
        if (routeWatchers.addAndGet(change) > 0) {
            locateRetryTimer.arm();
        }
    }

    private boolean isLocating() {
        return heldMessageCount() > 0 || routeWatchers.get() > 0;
    }

    /** Ends the waits of routes that are over. */
    private void retryLocateRequests() {
        if (isLocating()) {
            long nowNanos = node.nanoTime();
            routers.forEach(router -> router.tick(nowNanos));
        }
    }

    /** Returns the router of the entity's shard. */
    ShardRouter router(String entityId) {
        return router(placement.shardOf(entityId, routers.size()));
    }

    ShardRouter router(ShardId shard) {
        return routers.get(shard.number());
    }

    List<ShardRouter> routers() {
        return routers;
    }

    @Override
    public Route routeTo(String entityId) {
        return router(entityId);
    }

    @Override
    public AskRegistry asks() {
        return node.asks();
    }

    @Override
    public Subscriptions subscriptions() {
        return Subscriptions.of(node.system());
    }

    @Override
    public ShardingStats counters() {
        return node.counters();
    }

    @Override
    public boolean hasLease() {
        return node.hasLease();
    }

    @Override
    public AskTimeout timeoutException(PendingAsk<?> ask) {
        ShardRouter router = router(ask.entityId());
        NodeId owner = router.owner();
        NodeId sentTo = ask.sentTo();
        Duration waited = ask.elapsed();
        String progress = sentTo == null ? router.describeProgress(ask, owner) : describeRemoteProgress(sentTo);
        String rejectionReason = ask.lastRejectionReason();
        return new AskTimeout(
                new AskTimeout.Circumstances(
                        typeContext.typeName() + " [" + ask.entityId() + "]",
                        WireNames.displayName(ask.requestClass()),
                        waited.compareTo(ask.timeout()) < 0 ? waited : ask.timeout(),
                        router.shard().toString(),
                        owner == null ? null : owner.address(),
                        rejectionReason == null
                                ? progress
                                : "at first " + rejectionReason + (progress.isEmpty() ? "" : "; then " + progress)),
                ask.outcomeAfterExpiry());
    }

    private String describeRemoteProgress(NodeId sentTo) {
        String nodeStatus = node.members().contains(sentTo) ? "has not answered" : "is no longer a member";
        return "it was sent to " + sentTo.address() + ", which " + nodeStatus;
    }

    /**
     * Returns the address of the node that currently hosts the entity's shard, or empty if the shard is not allocated.
     */
    public CompletionStage<Optional<String>> ownerOf(String id) {
        NodeId knownOwner = router(id).owner();
        if (knownOwner != null && node.hasLease()) { // Without a lease, the other members may have moved the shard.
            return CompletableFuture.completedFuture(Optional.of(knownOwner.address()));
        }
        if (hasNoHost()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        String shard = placement.shardOf(id, routers.size()).toString();
        return queryShardLocations()
                .thenApply(owners -> Optional.ofNullable(owners.get(shard))
                        .map(location -> ConsistentHashAllocation.hostAndPort(location.address())));
    }

    public int localShardCount() {
        return (int) routers.stream().filter(ShardRouter::isHosted).count();
    }

    /** Queries the cluster for the location of every shard. Concurrent callers share one query. */
    CompletableFuture<Map<String, ShardLocation>> queryShardLocations() {
        CompletableFuture<Map<String, ShardLocation>> query = new CompletableFuture<>();
        CompletableFuture<Map<String, ShardLocation>> present = pendingLocationQuery.compareAndExchange(null, query);
        if (present != null) {
            return present.copy();
        }
        CompletableFuture<Object> reply = pekkoRegion.thenCompose(actor -> Patterns.ask(
                actor, new ShardRegion.GetClusterShardingStats(REGION_STATS_TIMEOUT), STATS_QUERY_TIMEOUT));
        CompletionStage<?> unused = NodeThreads.of(node.system())
                .orTimeout(reply, STATS_QUERY_TIMEOUT)
                .thenApply(stats -> locationsByShard((ShardRegion.ClusterShardingStats) stats))
                .whenComplete((owners, failure) -> {
                    pendingLocationQuery.set(null);
                    if (failure == null) {
                        query.complete(owners);
                    } else {
                        query.completeExceptionally(failure);
                    }
                });
        return query.copy();
    }

    /** Pekko returns empty statistics if any node does not reply in time, or if there is no coordinator yet. */
    private static Map<String, ShardLocation> locationsByShard(ShardRegion.ClusterShardingStats stats) {
        if (stats.getRegions().isEmpty()) {
            throw new IllegalStateException("Failed to determine the shard owners: a node did not reply in time");
        }
        Map<String, ShardLocation> owners = new TreeMap<>();
        stats.getRegions()
                .forEach((address, region) -> region.getStats()
                        .forEach((shard, actors) -> owners.put(shard, new ShardLocation(address, !actors.equals(0)))));
        return owners;
    }
}
