package dev.muster.sharding;

import dev.muster.membership.NodeId;
import dev.muster.sharding.bridge.StoredEntityInspectors;
import dev.muster.sharding.bridge.startup.StoreEventHistory;
import dev.muster.sharding.cluster.routing.EntityRegion;
import dev.muster.sharding.cluster.routing.ShardedOutboxSender;
import dev.muster.sharding.cluster.routing.ShardedRef;
import dev.muster.sharding.cluster.routing.ShardingNode;
import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.core.behavior.EntityEnvironment;
import dev.muster.sharding.core.delivery.ReplyRetentionReader;
import dev.muster.sharding.core.entity.EntityTypeContext;
import dev.muster.sharding.core.entity.OutboxSender;
import dev.muster.sharding.core.storage.RebuildLimiter;
import dev.muster.sharding.core.storage.StoredDeliveryState;
import dev.muster.sharding.foundation.codec.ProtocolRegistry;
import dev.muster.sharding.foundation.codec.ShardingStats;
import dev.muster.sharding.foundation.codec.WireCodec;
import dev.muster.sharding.foundation.request.EntityName;
import dev.muster.sharding.foundation.watch.EventHistory;
import dev.muster.sharding.workflow.StuckWorkflows;
import dev.muster.sharding.workflow.WorkflowEnvironment;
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

/**
 * Hosts the entities of one node, creates references to entities anywhere in the cluster, and reports their status.
 *
 * <p>Most applications do not use this class directly, because {@code Node} in {@code dev.muster.runtime} starts it and
 * offers the same operations. Thread safe.
 */
public final class Sharding implements AutoCloseable {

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
            Map<Class<?>, EntityRegion> regions, StuckWorkflows stuckWorkflows, EventHistory eventHistory)
            implements WorkflowEnvironment {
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

    private Sharding(
            ProtocolTable protocol, Map<Class<?>, EntityRegion> regions, ShardingNode node, StuckWorkflows stuck) {
        this.stuckWorkflows = stuck;
        this.protocol = protocol;
        this.regions = Map.copyOf(regions);
        this.counters = node.counters();
        this.node = node;
    }

    /**
     * Starts hosting the given entity types on this node. Call it once for each actor system. It returns without
     * waiting for the node to join a cluster; see {@link #isReady}.
     *
     * @param system an actor system that is configured with Pekko's cluster provider and a journal
     * @param types the entity types that this node hosts
     * @param settings the number of shards and the pace of rebalancing
     * @throws IllegalArgumentException if the types do not form a valid {@link ProtocolTable}
     */
    public static Sharding start(ActorSystem<?> system, List<EntityType<?>> types, ShardingSettings settings) {
        return start(system, types, List.of(), settings);
    }

    /**
     * Like {@link #start(ActorSystem, List, ShardingSettings)}, and also routes requests to entity types that only
     * other members host. Shards are allocated by the roles with which members advertise their hosted types, so use
     * this through {@code Node.Builder.calls}, which sets those roles.
     *
     * @param system an actor system that is configured with Pekko's cluster provider
     * @param hosted the entity types that this node hosts
     * @param callOnly the entity types that this node calls but never hosts
     * @param settings the number of shards and the pace of rebalancing
     * @throws IllegalArgumentException if the types do not form a valid {@link ProtocolTable}, or the node's roles do
     *     not exclude a call-only type
     */
    public static Sharding start(
            ActorSystem<?> system,
            List<EntityType<?>> hosted,
            List<EntityType<?>> callOnly,
            ShardingSettings settings) {
        List<EntityType<?>> types = new ArrayList<>(hosted);
        types.addAll(callOnly);
        ProtocolTable protocol = ProtocolTable.of(types);
        ShardingNode node = ShardingNode.start(system.classicSystem());
        Map<Class<?>, EntityRegion> regions = new ConcurrentHashMap<>();
        StuckWorkflows stuck = new StuckWorkflows();
        EntityEnvironment environment = new NodeReferences(regions, stuck, StoreEventHistory.of(system));
        RebuildLimiter rebuildLimiter = new RebuildLimiter();
        OutboxSender outboxSender = new ShardedOutboxSender(node);
        for (EntityType<?> type : types) {
            EntityTypeContext typeContext = new EntityTypeContext(
                    protocol.protocolOf(type.name()),
                    type::newBehavior,
                    type.settings(),
                    ProtocolRegistry.of(system).messageLimit(),
                    environment,
                    ProtocolRegistry.of(system).rollout(type.name()),
                    node,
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
        return new Sharding(protocol, regions, node, stuck);
    }

    /**
     * Returns a reference to an entity. This sends nothing and does not activate the entity.
     *
     * @param id from 1 byte to 1 KiB of UTF-8
     * @throws IllegalArgumentException if the type is not registered with this node, or the id is empty, too long or
     *     not valid Unicode
     */
    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        return ShardedRef.forExternalCaller(requireRegion(regions, type), requireValidId(id));
    }

    /**
     * Returns the live events of one entity. This sends nothing until something subscribes.
     *
     * @throws IllegalArgumentException if the type is not registered with this node, or the id is invalid
     */
    public <E extends EventSourcedEntity<E, S, V>, S, V> Feed<V> eventsOf(Class<E> type, String id) {
        return ShardedRef.forExternalCaller(requireRegion(regions, type), requireValidId(id))
                .events();
    }

    /**
     * Finds the node that owns an entity's shard, without activating the entity. If the owner is not known locally,
     * this node queries the cluster.
     *
     * @return a stage with the owner, or empty if the shard has no owner yet; it fails if the query takes more than
     *     three seconds
     * @throws IllegalArgumentException if the type is not registered with this node, or the id is empty, too long or
     *     not valid Unicode
     */
    public CompletionStage<Optional<NodeId>> where(Class<?> type, String id) {
        return requireRegion(regions, type)
                .ownerOf(requireValidId(id))
                .thenApply(address -> address.flatMap(node::memberAt));
    }

    /**
     * Returns whether this node has registered with the shard coordinator of each entity type that it hosts, which
     * requires that it has joined a cluster. Once true, the result stays true.
     */
    public boolean isReady() {
        return regions.values().stream().filter(EntityRegion::isHosting).allMatch(EntityRegion::isRegistered);
    }

    /** Returns how many shards this node currently hosts, keyed by entity type name. Call-only types are omitted. */
    public SortedMap<String, Integer> localShards() {
        SortedMap<String, Integer> counts = new TreeMap<>();
        regions.values().stream()
                .filter(EntityRegion::isHosting)
                .forEach(region -> counts.put(region.typeContext().protocol().name(), region.localShardCount()));
        return counts;
    }

    /** Returns a snapshot of this node's entity counters. */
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
                counters.lostOnStreams.sum(),
                regions.values().stream()
                        .mapToLong(EntityRegion::heldMessageCount)
                        .sum());
    }

    /**
     * Returns the entities of a type that receive the most messages on this node, busiest first and at most 128. The
     * rates are estimated from a sample of one message in 16, weighted toward the last few minutes.
     *
     * @throws IllegalArgumentException if the type is not registered with this node
     */
    public List<HotEntity> hot(Class<?> type) {
        return requireRegion(regions, type).hotEntities();
    }

    /**
     * Returns the entities of a type on this node that have unanswered {@linkplain Persisted#thenSend outbox messages},
     * longest wait first and at most 128.
     *
     * @throws IllegalArgumentException if the type is not registered with this node
     */
    public List<UnansweredMessages> unanswered(Class<?> type) {
        return requireRegion(regions, type).unansweredMessages();
    }

    /**
     * Returns the total number of unanswered {@linkplain Persisted#thenSend outbox messages} of the entities on this
     * node.
     */
    public long unansweredMessages() {
        return counters.unansweredMessages.sum();
    }

    /**
     * Returns the {@linkplain WorkflowStatus.Phase#STUCK stuck} workflows of a type whose last attempt ran on this
     * node, keyed by id. A node lists at most 1000 workflows of all types together. After a node starts, the list is
     * complete only when each stuck workflow has retried, which takes up to an hour.
     *
     * @throws IllegalArgumentException if the type is not registered with this node
     */
    public SortedMap<String, WorkflowStatus> stuck(Class<? extends Workflow<?, ?>> type) {
        return stuckWorkflows.findByType(storedName(type), Instant.now());
    }

    /** Returns the number of stuck workflows on this node, keyed by workflow type name. See {@link #stuck}. */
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

    /**
     * Returns this node's view of the shards of a type, ordered by shard number.
     *
     * @throws IllegalArgumentException if the type is not registered with this node
     */
    public List<ShardView> shards(Class<?> type) {
        return requireRegion(regions, type).shardViews();
    }

    /**
     * Returns the name under which a type is stored. The persistence id of each of its entities begins with this name,
     * followed by {@code |}.
     *
     * @throws IllegalArgumentException if the type is not registered with this node
     */
    public String storedName(Class<?> type) {
        return requireRegion(regions, type).typeContext().protocol().name();
    }

    /**
     * Decodes an event that was read directly from the journal, and applies any {@linkplain EventSourcedEntity#upcast
     * upcast}.
     *
     * @param type the class of the entity that stored the event
     * @param stored a journal payload for which {@link #isStoredEvent} returns true
     * @throws IllegalArgumentException if the type is not registered with this node
     * @throws UnserializableMessage if the payload is not an event of that type
     */
    public Object storedEvent(Class<?> type, Object stored) {
        return requireRegion(regions, type).typeContext().createStorage().decodeEvent(stored);
    }

    /**
     * Returns whether a journal payload is one of the entity's events. The journal also contains internal entries for
     * stored replies, outbox messages and reminders, which event readers should skip.
     */
    public boolean isStoredEvent(Object stored) {
        return !(stored instanceof StoredDeliveryState);
    }

    /**
     * Returns the protocol of the entity types on this node, both hosted and call-only. It is the same on all nodes
     * that run the same release and register the same types.
     */
    public ProtocolTable protocol() {
        return protocol;
    }

    /** Does nothing. The entities stop during the coordinated shutdown of the actor system. */
    @Override
    public void close() {}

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
