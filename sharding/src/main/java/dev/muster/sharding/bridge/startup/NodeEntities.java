package dev.muster.sharding.bridge.startup;

import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.EntityEnvironment;
import dev.muster.entities.delivery.ReplyRetentionReader;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.entity.OutboxSender;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.foundation.watch.EventHistory;
import dev.muster.entities.reference.ShardedOutboxSender;
import dev.muster.entities.reference.ShardedRef;
import dev.muster.entities.storage.RebuildLimiter;
import dev.muster.entities.storage.StoredDeliveryState;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.entityapi.spi.HostedEntities;
import dev.muster.membership.NodeId;
import dev.muster.sharding.DeliveryCounters;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Feed;
import dev.muster.sharding.HotEntity;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.ShardView;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.ShardingCounters;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.bridge.EntityTypeAccess;
import dev.muster.sharding.bridge.RateLimitSetup;
import dev.muster.sharding.bridge.StoredEntityInspectors;
import dev.muster.sharding.cluster.placement.TypePlacement;
import dev.muster.sharding.cluster.routing.EntityRegion;
import dev.muster.sharding.cluster.routing.ShardingNode;
import dev.muster.sharding.pekko.PekkoVersionCheck;
import dev.muster.workflows.limit.RateLimitStats;
import dev.muster.workflows.limit.RateLimiter;
import dev.muster.workflows.limit.RateLimits;
import dev.muster.workflows.runner.StuckWorkflows;
import dev.muster.workflows.runner.UndoneWorkflows;
import dev.muster.workflows.runner.WorkflowEnvironment;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorSystem;

/** Assembles the entity types of a real node. {@link Sharding} documents the methods. Thread safe. */
public final class NodeEntities implements HostedEntities {
    private final ProtocolTable protocol;
    private final Map<Class<?>, EntityRegion> regions;
    private final ShardingStats counters;
    private final ShardingNode node;
    private final StuckWorkflows stuckWorkflows;

    /**
     * Provides the entities on a node with references to other entities, the system clock and the stuck-workflow
     * registry.
     */
    private record NodeReferences(
            Map<Class<?>, EntityRegion> regions,
            StuckWorkflows stuckWorkflows,
            EventHistory eventHistory,
            RateLimits rateLimits,
            ActorSystem<?> host)
            implements WorkflowEnvironment {
        @Override
        public UndoneWorkflows undoneWorkflows() {
            return UndoneWorkflows.of(host);
        }

        @Override
        public <T extends Entity<T>> EntityRef<T> entityRef(Class<T> type, String id, EntityBehavior sender) {
            return ShardedRef.forEntitySender(requireRegion(regions, type), requireValidId(id), sender);
        }

        @Override
        public Instant now() {
            return Instant.now();
        }

        @Override
        public Object currentThread() {
            return Thread.currentThread();
        }
    }

    private NodeEntities(
            ProtocolTable protocol, Map<Class<?>, EntityRegion> regions, ShardingNode node, StuckWorkflows stuck) {
        this.stuckWorkflows = stuck;
        this.protocol = protocol;
        this.regions = Map.copyOf(regions);
        this.counters = node.counters();
        this.node = node;
    }

    public static NodeEntities start(
            ActorSystem<?> system,
            List<EntityType<?>> declared,
            List<EntityType<?>> callOnly,
            ShardingSettings settings) {
        PekkoVersionCheck.requireSupported(IllegalStateException::new);
        List<EntityType<?>> hosted = RateLimitSetup.withLimiter(declared);
        List<EntityType<?>> types = new ArrayList<>(hosted);
        types.addAll(callOnly);
        ProtocolTable protocol = ProtocolTable.of(types);
        ShardingNode node = ShardingNode.start(system.classicSystem());
        Map<Class<?>, EntityRegion> regions = new ConcurrentHashMap<>();
        StuckWorkflows stuck = new StuckWorkflows();
        RateLimits limits = RateLimitSetup.connect(
                types,
                new RateLimitSetup.References() {
                    @Override
                    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
                        if (type == RateLimiter.class && node.isLeavingLast(RateLimiter.TYPE_NAME)) {
                            throw new IllegalStateException("the last node that hosts rate limits is stopping");
                        }
                        return ShardedRef.forExternalCaller(requireRegion(regions, type), id);
                    }
                },
                node,
                Platform.of(system),
                (delay, task) -> system.scheduler().scheduleOnce(delay, task, system.executionContext()),
                RateLimitStats.of(system));
        EntityEnvironment environment =
                new NodeReferences(regions, stuck, StoreEventHistory.of(system), limits, system);
        RebuildLimiter rebuildLimiter = new RebuildLimiter();
        OutboxSender outboxSender = new ShardedOutboxSender(node);
        for (EntityType<?> type : types) {
            if (!TypePlacement.declaredBy(type.type()).equals(node.placementOf(type.name()))) {
                throw new IllegalArgumentException(type.name() + " has a @PlacementKey, which needs a Node");
            }
            EntityTypeContext typeContext = new EntityTypeContext(
                    EntityTypeAccess.protocolOf(protocol, type.name()),
                    () -> EntityTypeAccess.newBehavior(type),
                    type.settings(),
                    ProtocolRegistry.of(system).messageLimit(),
                    environment,
                    ProtocolRegistry.of(system).rollout(type.name()),
                    outboxSender,
                    ReplyRetentionReader.read(system.settings().config()),
                    rebuildLimiter);
            if (hosted.isEmpty()) {
                ProtocolRegistry.of(system).registerOutsideRelease(typeContext.protocol());
            } else {
                ProtocolRegistry.of(system).register(typeContext.protocol());
            }
            regions.put(
                    type.type(),
                    hosted.contains(type)
                            ? node.startHosting(typeContext, settings)
                            : node.startCalling(typeContext, settings));
            StoredEntityInspectors.of(system).register(typeContext);
        }
        node.coordinateUnhostedTypes(settings);
        if (!types.isEmpty()) {
            // Warms up the codec in the background while the node joins the cluster.
            system.executionContext().execute(WireCodec::warmUp);
        }
        return new NodeEntities(protocol, regions, node, stuck);
    }

    @Override
    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        return ShardedRef.forExternalCaller(requireRegion(regions, type), requireValidId(id));
    }

    @Override
    public <E extends EventSourcedEntity<E, S, V>, S, V> Feed<V> eventsOf(Class<E> type, String id) {
        return ShardedRef.forExternalCaller(requireRegion(regions, type), requireValidId(id))
                .events();
    }

    @Override
    public CompletionStage<Optional<NodeId>> where(Class<?> type, String id) {
        return requireRegion(regions, type)
                .ownerOf(requireValidId(id))
                .thenApply(address -> address.flatMap(node::memberAt));
    }

    @Override
    public boolean isReady() {
        return regions.values().stream().filter(EntityRegion::isHosting).allMatch(EntityRegion::isRegistered);
    }

    @Override
    public SortedMap<String, Integer> localShards() {
        SortedMap<String, Integer> counts = new TreeMap<>();
        regions.values().stream()
                .filter(EntityRegion::isHosting)
                .forEach(region -> counts.put(region.typeContext().protocol().name(), region.localShardCount()));
        return counts;
    }

    @Override
    public ShardingCounters counters() {
        return new ShardingCounters(
                counters.activeEntities.sum(),
                counters.failures.sum(),
                counters.failedWrites.sum(),
                counters.malformedFrames.sum(),
                counters.unserializableMessages.sum(),
                counters.overloads.sum(),
                deliveryCounters());
    }

    private DeliveryCounters deliveryCounters() {
        return new DeliveryCounters(
                counters.misroutedRequests.sum(),
                counters.fencedRequests.sum(),
                counters.undeliveredRequests.sum(),
                counters.expiredAsks.sum() + counters.lostAsks.sum(),
                counters.unsentRequests.sum() + counters.unsentReplies.sum(),
                /* lostOnTheWay= */ 0,
                regions.values().stream()
                        .mapToLong(EntityRegion::heldMessageCount)
                        .sum());
    }

    @Override
    public List<HotEntity> hot(Class<?> type) {
        return requireRegion(regions, type).hotEntities();
    }

    @Override
    public List<UnansweredMessages> unanswered(Class<?> type) {
        return requireRegion(regions, type).unansweredMessages();
    }

    @Override
    public long unansweredMessages() {
        return counters.unansweredMessages.sum();
    }

    @Override
    public SortedMap<String, WorkflowStatus> stuck(Class<? extends Workflow<?, ?>> type) {
        return stuckWorkflows.findByType(storedName(type), Instant.now());
    }

    @Override
    public SortedMap<String, Integer> stuckWorkflows() {
        SortedMap<String, Integer> counts = new TreeMap<>();
        regions.forEach((type, region) -> {
            if (Workflow.class.isAssignableFrom(type) && region.isHosting()) {
                String name = region.typeContext().typeName();
                counts.put(name, stuckWorkflows.findByType(name, Instant.now()).size());
            }
        });
        return counts;
    }

    @Override
    public List<ShardView> shards(Class<?> type) {
        return requireRegion(regions, type).shardViews();
    }

    @Override
    public String storedName(Class<?> type) {
        return requireRegion(regions, type).typeContext().protocol().name();
    }

    @Override
    public Object storedEvent(Class<?> type, String entityId, Object stored) {
        return requireRegion(regions, type).typeContext().createStorage().readEvent(entityId, stored);
    }

    @Override
    public boolean isStoredEvent(Object stored) {
        return !(stored instanceof StoredDeliveryState);
    }

    @Override
    public ProtocolTable protocol() {
        return protocol;
    }

    private static EntityRegion requireRegion(Map<Class<?>, EntityRegion> regions, Class<?> type) {
        EntityRegion region = regions.get(type);
        if (region == null) {
            throw new IllegalArgumentException(
                    type.getSimpleName() + " is not an entity type of this node; register it before the node starts");
        }
        return region;
    }

    private static String requireValidId(String id) {
        return EntityName.requireValidId(id);
    }
}
