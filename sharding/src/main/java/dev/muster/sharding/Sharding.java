package dev.muster.sharding;

import dev.muster.membership.NodeId;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.EntityEnvironment;
import dev.muster.sharding.behavior.StuckWorkflows;
import dev.muster.sharding.bridge.StoredEntityInspectors;
import dev.muster.sharding.codec.ProtocolRegistry;
import dev.muster.sharding.codec.ShardingStats;
import dev.muster.sharding.codec.WireCodec;
import dev.muster.sharding.delivery.ReplyRetentionReader;
import dev.muster.sharding.entity.EntityTypeContext;
import dev.muster.sharding.entity.OutboxSender;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.routing.EntityRegion;
import dev.muster.sharding.routing.ShardedOutboxSender;
import dev.muster.sharding.routing.ShardedRef;
import dev.muster.sharding.routing.ShardingNode;
import dev.muster.sharding.storage.RebuildLimiter;
import dev.muster.sharding.storage.StoredDeliveryState;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorSystem;

/** The entities of one node: starts their hosting and hands out references. Thread safe. */
public final class Sharding implements AutoCloseable {

    private final ProtocolTable protocol;
    private final Map<Class<?>, EntityRegion> regions;
    private final ShardingStats counters;
    private final ShardingNode node;
    private final StuckWorkflows stuckWorkflows;

    /** What entities find around them on a node. */
    private record NodeReferences(Map<Class<?>, EntityRegion> regions, StuckWorkflows stuckWorkflows)
            implements EntityEnvironment {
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
     * Starts hosting on this node; once per actor system, which needs Pekko's cluster provider and a journal.
     *
     * @throws IllegalArgumentException when the types do not make a {@link ProtocolTable}
     */
    public static Sharding start(ActorSystem<?> system, List<EntityType<?>> types, ShardingSettings settings) {
        ProtocolTable protocol = ProtocolTable.of(types);
        ShardingNode node = ShardingNode.start(system.classicSystem());
        Map<Class<?>, EntityRegion> regions = new ConcurrentHashMap<>();
        StuckWorkflows stuck = new StuckWorkflows();
        EntityEnvironment environment = new NodeReferences(regions, stuck);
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
            regions.put(type.type(), node.startHosting(typeContext, settings));
            StoredEntityInspectors.of(system).register(typeContext);
        }
        node.coordinateUnhostedTypes(settings);
        if (!types.isEmpty()) {
            system.executionContext().execute(WireCodec::warmUp); // while the node joins
        }
        return new Sharding(protocol, regions, node, stuck);
    }

    /**
     * A reference to one entity.
     *
     * @param id from 1 byte to 1 KiB of UTF-8
     * @throws IllegalArgumentException when the type was not given at the start, or the id is empty, too long, or not Unicode
     */
    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        return ShardedRef.forExternalCaller(requireRegion(regions, type), requireValidId(id));
    }

    /**
     * The node that hosts an entity's shard, without starting the entity; none when no node does yet. If this node does not know
     * it, it asks the cluster, for at most three seconds; then the stage fails.
     *
     * @throws IllegalArgumentException as {@link #entity} does
     */
    public CompletionStage<Optional<NodeId>> where(Class<?> type, String id) {
        return requireRegion(regions, type)
                .ownerOf(requireValidId(id))
                .thenApply(address -> address.flatMap(node::memberAt));
    }

    /** Whether requests from this node find entities: it has joined a cluster whose nodes know it. Once true, it stays so. */
    public boolean isReady() {
        return regions.values().stream().allMatch(EntityRegion::isRegistered);
    }

    /** How many shards of each entity type this node hosts now, by the type's name. */
    public SortedMap<String, Integer> localShards() {
        SortedMap<String, Integer> counts = new TreeMap<>();
        regions.values()
                .forEach(region -> counts.put(region.typeContext().protocol().name(), region.localShardCount()));
        return counts;
    }

    /** What this node has counted since it started. */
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
     * The entities of a type that get the most messages on this node, hottest first, at most 128: an estimate from one message in
     * sixteen, in which those of the last minutes weigh most.
     *
     * @throws IllegalArgumentException when the type was not given at the start
     */
    public List<HotEntity> hot(Class<?> type) {
        return requireRegion(regions, type).hotEntities();
    }

    /**
     * The entities of a type on this node whose {@linkplain Persisted#thenSend stored messages} wait for their answers, first the one that has waited
     * longest, at most 128.
     *
     * @throws IllegalArgumentException when the type was not given at the start
     */
    public List<UnansweredMessages> unanswered(Class<?> type) {
        return requireRegion(regions, type).unansweredMessages();
    }

    /** How many such messages there are on this node. */
    public long unansweredMessages() {
        return counters.unansweredMessages.sum();
    }

    /**
     * The workflows of a type that are stuck and have tried on this node last, by their ids; at most 1000 of all types. After a start the list is whole
     * when each has tried again, which takes up to an hour.
     *
     * @throws IllegalArgumentException when the type was not given at the start
     */
    public SortedMap<String, WorkflowStatus> stuck(Class<? extends Workflow<?, ?>> type) {
        return stuckWorkflows.findByType(storedName(type), Instant.now());
    }

    /** How many workflows of each type are stuck on this node, by the type's name: see {@link #stuck}. */
    public SortedMap<String, Integer> stuckWorkflows() {
        SortedMap<String, Integer> counts = new TreeMap<>();
        regions.forEach((type, region) -> {
            if (Workflow.class.isAssignableFrom(type)) {
                String name = region.typeContext().typeName();
                counts.put(name, stuckWorkflows.findByType(name, Instant.now()).size());
            }
        });
        return counts;
    }

    /**
     * The shards of a type as this node sees them, by number.
     *
     * @throws IllegalArgumentException when the type was not given at the start
     */
    public List<ShardView> shards(Class<?> type) {
        return requireRegion(regions, type).shardViews();
    }

    /**
     * The name of a type in the store: persistence ids of its entities begin with it and {@code |}.
     *
     * @throws IllegalArgumentException when the type was not given at the start
     */
    public String storedName(Class<?> type) {
        return requireRegion(regions, type).typeContext().protocol().name();
    }

    /**
     * The event in what a journal has stored for an entity of a type, in its present form.
     *
     * @throws IllegalArgumentException when the type was not given at the start
     * @throws UnserializableMessage when it is no event of that type
     */
    public Object storedEvent(Class<?> type, Object stored) {
        return requireRegion(regions, type).typeContext().createStorage().decodeEvent(stored);
    }

    /** Whether what a journal has stored for an entity is an event, and not what the entity has to remember beside its events. */
    public boolean isStoredEvent(Object stored) {
        return !(stored instanceof StoredDeliveryState);
    }

    /** What this node understands; equal on all nodes of a cluster. */
    public ProtocolTable protocol() {
        return protocol;
    }

    /** Does nothing yet: the entities stop with the actor system, through its coordinated shutdown. */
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
