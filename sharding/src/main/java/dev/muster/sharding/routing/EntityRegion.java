package dev.muster.sharding.routing;

import dev.muster.membership.NodeId;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.HotEntity;
import dev.muster.sharding.ShardView;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.entity.EntityTypeContext;
import dev.muster.sharding.entity.LocalEntities;
import dev.muster.sharding.observation.EntityTypeObserver;
import dev.muster.sharding.observation.HotKeysTracker;
import dev.muster.sharding.placement.ConsistentHashAllocation;
import dev.muster.sharding.placement.ShardId;
import dev.muster.sharding.request.AskTarget;
import dev.muster.sharding.request.PendingAsk;
import dev.muster.sharding.request.RequestDelivery;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.pattern.Patterns;
import org.jspecify.annotations.Nullable;
import scala.concurrent.duration.FiniteDuration;

/** The shards of one entity type, seen from this node. Thread safe. */
public final class EntityRegion implements AskTarget {
    private static final FiniteDuration REGION_STATS_TIMEOUT = FiniteDuration.apply(2, TimeUnit.SECONDS);
    private static final Duration STATS_QUERY_TIMEOUT = Duration.ofSeconds(3);

    private static final int MAX_UNANSWERED_REPORTED = 128;

    private final ShardingNode node;
    private final EntityTypeContext typeContext;
    private final LocalEntities entities;
    private final ShardMessageExtractor extractor;
    private final List<ShardRouter> routers;
    private final Semaphore heldMessagePermits;
    private final HotKeysTracker hotKeys;
    private final CompletableFuture<ActorRef> pekkoRegion = new CompletableFuture<>();
    private final AtomicReference<@Nullable CompletableFuture<Map<String, ShardLocation>>> pendingLocationQuery =
            new AtomicReference<>();
    private final TellRetrier tellRetrier = new TellRetrier(this);
    private volatile boolean isRegistered;

    /**
     * Where Pekko has started a shard.
     *
     * @param hasOwnerActor whether its owner actor runs, which takes a message for it
     */
    record ShardLocation(Address address, boolean hasOwnerActor) {}

    /** Nothing is hosted before {@link #start}. */
    EntityRegion(ShardingNode node, EntityTypeContext typeContext, ShardingSettings settings) {
        this.node = node;
        this.typeContext = typeContext;
        this.entities = new LocalEntities(
                node.system(), typeContext, node.lease(), node.self().address());
        this.extractor = new ShardMessageExtractor(settings.shards());
        this.hotKeys = new HotKeysTracker(settings.shards());
        this.heldMessagePermits = new Semaphore(typeContext.settings().heldMessages());
        this.routers = IntStream.range(0, settings.shards())
                .mapToObj(shard -> new ShardRouter(this, new ShardId(shard)))
                .toList();
    }

    /** Starts hosting the type on this node. Pekko starts only the owner actors of shards; it knows nothing of entities. */
    void start(ShardingSettings settings) {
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

    /** Whether this node has ever been able to learn who owns a shard. */
    public boolean isRegistered() {
        return isRegistered;
    }

    ShardingNode node() {
        return node;
    }

    /** Those that live on this node. */
    LocalEntities entities() {
        return entities;
    }

    EntityTypeObserver observer() {
        return entities.observer();
    }

    /** What the type's entities share. */
    public EntityTypeContext typeContext() {
        return typeContext;
    }

    /** Pekko's region on this node: starts shards. */
    ActorRef pekkoRegion() {
        return pekkoRegion.join();
    }

    /** The entities that get the most messages here, hottest first. */
    public List<HotEntity> hotEntities() {
        return hotKeys.summarize().hottest();
    }

    /** The entities of this node whose stored messages wait for their answers, first the one that has waited longest. */
    public List<UnansweredMessages> unansweredMessages() {
        return routers.stream()
                .flatMap(router -> router.unansweredMessages().stream())
                .sorted(Comparator.comparing(UnansweredMessages::oldest))
                .limit(MAX_UNANSWERED_REPORTED)
                .toList();
    }

    /** The shards by number. */
    public List<ShardView> shardViews() {
        double[] perSecond = hotKeys.messageRatesByShard();
        return routers.stream()
                .map(router -> router.view(perSecond[router.shard().number()]))
                .toList();
    }

    /** How many messages wait here for an owner. */
    public int heldMessageCount() {
        return typeContext.settings().heldMessages() - heldMessagePermits.availablePermits();
    }

    /** A message goes to an entity of this node. */
    void recordDelivery(String entityId, ShardId shard) {
        hotKeys.record(entityId, shard.number());
    }

    /** Whom requests that are told come back to. */
    TellRetrier tellRetrier() {
        return tellRetrier;
    }

    /** Has a permit for each further message that may wait for an owner. */
    Semaphore heldMessagePermits() {
        return heldMessagePermits;
    }

    /** Time has passed for the entities of this node. */
    void tick(long nowNanos) {
        entities.tick(nowNanos);
        hotKeys.tick(nowNanos);
    }

    /** Time has passed: asks again for the owners that messages wait for. */
    void retryLocateRequests(long nowNanos) {
        if (heldMessageCount() > 0) {
            routers.forEach(router -> router.tick(nowNanos));
        }
    }

    /** The way to the shard of an entity. */
    ShardRouter router(String entityId) {
        return router(extractor.shardOf(entityId));
    }

    /** The way to a shard. */
    ShardRouter router(ShardId shard) {
        return routers.get(shard.number());
    }

    List<ShardRouter> routers() {
        return routers;
    }

    @Override
    public TypeProtocol protocol() {
        return typeContext.protocol();
    }

    @Override
    public void resend(RequestDelivery delivery) {
        router(delivery.entityId()).send(delivery, null);
    }

    @Override
    public AskTimeout timeoutException(PendingAsk<?> ask) {
        ShardRouter router = router(ask.entityId());
        NodeId owner = router.owner();
        NodeId sentTo = ask.sentTo();
        Duration waited = ask.elapsed();
        String progress =
                sentTo == null ? router.describeProgress(ask.entityId(), owner) : describeRemoteProgress(sentTo);
        String rejectionReason = ask.lastRejectionReason();
        return new AskTimeout(new AskTimeout.Circumstances(
                typeContext.typeName() + " [" + ask.entityId() + "]",
                WireNames.displayName(ask.requestClass()),
                waited.compareTo(ask.timeout()) < 0 ? waited : ask.timeout(),
                router.shard().toString(),
                owner == null ? null : owner.address(),
                rejectionReason == null
                        ? progress
                        : "at first " + rejectionReason + (progress.isEmpty() ? "" : "; then " + progress)));
    }

    private String describeRemoteProgress(NodeId sentTo) {
        String nodeStatus = node.members().contains(sentTo) ? "has not answered" : "is no longer a member";
        return "it was sent to " + sentTo.address() + ", which " + nodeStatus;
    }

    /** Which node hosts the shard of an entity now; none when no node does. */
    public CompletionStage<Optional<String>> ownerOf(String id) {
        NodeId knownOwner = router(id).owner();
        if (knownOwner != null && node.lease().isValid()) { // else the others may have moved it
            return CompletableFuture.completedFuture(Optional.of(knownOwner.address()));
        }
        String shard = extractor.shardOf(id).toString();
        return queryShardLocations()
                .thenApply(owners -> Optional.ofNullable(owners.get(shard))
                        .map(location -> ConsistentHashAllocation.hostAndPort(location.address())));
    }

    /** How many shards this node hosts now. */
    public int localShardCount() {
        return (int) routers.stream().filter(ShardRouter::isHosted).count();
    }

    /** The owner of each shard. Who asks while a query is under way shares its answer, so that a thousand ask once. */
    CompletableFuture<Map<String, ShardLocation>> queryShardLocations() {
        CompletableFuture<Map<String, ShardLocation>> query = new CompletableFuture<>();
        CompletableFuture<Map<String, ShardLocation>> present = pendingLocationQuery.compareAndExchange(null, query);
        if (present != null) {
            return present.copy();
        }
        Patterns.ask(pekkoRegion(), new ShardRegion.GetClusterShardingStats(REGION_STATS_TIMEOUT), STATS_QUERY_TIMEOUT)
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

    /** Pekko says nothing at all when one node does not answer in time, or nobody coordinates yet. */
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
