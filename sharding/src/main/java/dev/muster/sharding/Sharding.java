package dev.muster.sharding;

import dev.muster.membership.NodeId;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.References;
import dev.muster.sharding.behavior.StuckWorkflows;
import dev.muster.sharding.bridge.StoredTypes;
import dev.muster.sharding.codec.Protocols;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.codec.WireCodec;
import dev.muster.sharding.delivery.RetentionReader;
import dev.muster.sharding.entity.Courier;
import dev.muster.sharding.entity.Hosting;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.routing.Region;
import dev.muster.sharding.routing.ShardedRef;
import dev.muster.sharding.routing.ShardingNode;
import dev.muster.sharding.routing.StoredMessages;
import dev.muster.sharding.storage.Rebuilds;
import dev.muster.sharding.storage.StoredLedger;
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
    private final Map<Class<?>, Region> regions;
    private final ShardingTallies tallies;
    private final ShardingNode node;
    private final StuckWorkflows stuck;

    /** What entities find around them on a node. */
    private record OnNode(Map<Class<?>, Region> regions, StuckWorkflows stuck) implements References {
        @Override
        public <T extends Entity<T>> EntityRef<T> to(Class<T> type, String id, EntityBehavior sender) {
            return ShardedRef.ofEntity(region(regions, type), checked(id), sender);
        }

        @Override
        public Instant now() {
            return Instant.now();
        }

        @Override
        public Object worker() {
            return Thread.currentThread();
        }
    }

    private Sharding(ProtocolTable protocol, Map<Class<?>, Region> regions, ShardingNode node, StuckWorkflows stuck) {
        this.stuck = stuck;
        this.protocol = protocol;
        this.regions = Map.copyOf(regions);
        this.tallies = node.tallies();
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
        Map<Class<?>, Region> regions = new ConcurrentHashMap<>();
        StuckWorkflows stuck = new StuckWorkflows();
        References references = new OnNode(regions, stuck);
        Rebuilds rebuilds = new Rebuilds();
        Courier courier = new StoredMessages(node);
        for (EntityType<?> type : types) {
            Hosting hosting = new Hosting(
                    protocol.ofType(type.name()),
                    type::newBehavior,
                    type.settings(),
                    Protocols.of(system).limit(),
                    references,
                    Protocols.of(system).rollout(type.name()),
                    node,
                    courier,
                    RetentionReader.read(system.settings().config()),
                    rebuilds);
            regions.put(type.type(), node.host(hosting, settings));
            StoredTypes.of(system).add(hosting);
        }
        node.coordinateOthers(settings);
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
        return ShardedRef.ofNode(region(regions, type), checked(id));
    }

    /**
     * The node that hosts an entity's shard, without starting the entity; none when no node does yet. If this node does not know
     * it, it asks the cluster, for at most three seconds; then the stage fails.
     *
     * @throws IllegalArgumentException as {@link #entity} does
     */
    public CompletionStage<Optional<NodeId>> where(Class<?> type, String id) {
        return region(regions, type).ownerOf(checked(id)).thenApply(address -> address.flatMap(node::memberAt));
    }

    /** Whether requests from this node find entities: it has joined a cluster whose nodes know it. Once true, it stays so. */
    public boolean isReady() {
        return regions.values().stream().allMatch(Region::isRegistered);
    }

    /** How many shards of each entity type this node hosts now, by the type's name. */
    public SortedMap<String, Integer> localShards() {
        SortedMap<String, Integer> counts = new TreeMap<>();
        regions.values()
                .forEach(region -> counts.put(region.hosting().protocol().name(), region.localShards()));
        return counts;
    }

    /** What this node has counted since it started. */
    public ShardingCounters counters() {
        return new ShardingCounters(
                tallies.entities.sum(),
                tallies.failures.sum(),
                tallies.failedWrites.sum(),
                tallies.malformedFrames.sum(),
                tallies.unserializableMessages.sum(),
                tallies.overloads.sum(),
                deliveries());
    }

    private DeliveryCounters deliveries() {
        return new DeliveryCounters(
                tallies.strays.sum(),
                tallies.fenced.sum(),
                tallies.undelivered.sum(),
                tallies.expiredAsks.sum() + tallies.lostAsks.sum(),
                tallies.unsentRequests.sum() + tallies.unsentAnswers.sum(),
                tallies.lostOnStreams.sum(),
                regions.values().stream().mapToLong(Region::heldMessages).sum());
    }

    /**
     * The entities of a type that get the most messages on this node, hottest first, at most 128: an estimate from one message in
     * sixteen, in which those of the last minutes weigh most.
     *
     * @throws IllegalArgumentException when the type was not given at the start
     */
    public List<HotEntity> hot(Class<?> type) {
        return region(regions, type).hot();
    }

    /**
     * The entities of a type on this node whose {@linkplain Persisted#thenSend stored messages} wait for their answers, first the one that has waited
     * longest, at most 128.
     *
     * @throws IllegalArgumentException when the type was not given at the start
     */
    public List<UnansweredMessages> unanswered(Class<?> type) {
        return region(regions, type).unanswered();
    }

    /** How many such messages there are on this node. */
    public long unansweredMessages() {
        return tallies.unansweredMessages.sum();
    }

    /**
     * The workflows of a type that are stuck and have tried on this node last, by their ids; at most 1000 of all types. After a start the list is whole
     * when each has tried again, which takes up to an hour.
     *
     * @throws IllegalArgumentException when the type was not given at the start
     */
    public SortedMap<String, WorkflowStatus> stuck(Class<? extends Workflow<?, ?>> type) {
        return stuck.ofType(storedName(type), Instant.now());
    }

    /** How many workflows of each type are stuck on this node, by the type's name: see {@link #stuck}. */
    public SortedMap<String, Integer> stuckWorkflows() {
        SortedMap<String, Integer> counts = new TreeMap<>();
        regions.forEach((type, region) -> {
            if (Workflow.class.isAssignableFrom(type)) {
                String name = region.hosting().typeName();
                counts.put(name, stuck.ofType(name, Instant.now()).size());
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
        return region(regions, type).views();
    }

    /**
     * The name of a type in the store: persistence ids of its entities begin with it and {@code |}.
     *
     * @throws IllegalArgumentException when the type was not given at the start
     */
    public String storedName(Class<?> type) {
        return region(regions, type).hosting().protocol().name();
    }

    /**
     * The event in what a journal has stored for an entity of a type, in its present form.
     *
     * @throws IllegalArgumentException when the type was not given at the start
     * @throws UnserializableMessage when it is no event of that type
     */
    public Object storedEvent(Class<?> type, Object stored) {
        return region(regions, type).hosting().storage().eventIn(stored);
    }

    /** Whether what a journal has stored for an entity is an event, and not what the entity has to remember beside its events. */
    public boolean isStoredEvent(Object stored) {
        return !(stored instanceof StoredLedger);
    }

    /** What this node understands; equal on all nodes of a cluster. */
    public ProtocolTable protocol() {
        return protocol;
    }

    /** Does nothing yet: the entities stop with the actor system, through its coordinated shutdown. */
    @Override
    public void close() {}

    private static Region region(Map<Class<?>, Region> regions, Class<?> type) {
        Region region = regions.get(type);
        if (region == null) {
            throw new IllegalArgumentException(
                    type.getSimpleName() + " is not an entity type of this node; add it at the start");
        }
        return region;
    }

    private static String checked(String id) {
        return EntityName.requireValidId(id);
    }
}
