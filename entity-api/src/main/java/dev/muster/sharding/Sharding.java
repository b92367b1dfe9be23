package dev.muster.sharding;

import dev.muster.entityapi.spi.HostedEntities;
import dev.muster.membership.NodeId;
import dev.muster.membership.marker.Internal;
import dev.muster.membership.threads.ContextualFuture;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Hosts the entities of one node, creates references to entities anywhere in the cluster, and reports their status.
 *
 * <p>Most applications do not use this class directly, because {@code Node} in {@code dev.muster.runtime} starts it and
 * offers the same operations. Thread safe.
 */
public final class Sharding implements AutoCloseable {
    private final HostedEntities entities;

    private Sharding(HostedEntities entities) {
        this.entities = entities;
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
    @Internal
    public static Sharding start(
            ActorSystem<?> system,
            List<EntityType<?>> hosted,
            List<EntityType<?>> callOnly,
            ShardingSettings settings) {
        return new Sharding(Wiring.hosts().start(system, hosted, callOnly, settings));
    }

    /**
     * Returns a reference to an entity. This sends nothing and does not activate the entity.
     *
     * @param id from 1 byte to 1 KiB of UTF-8
     * @throws IllegalArgumentException if the type is not registered with this node, or the id is empty, too long or
     *     not valid Unicode
     */
    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        return entities.entity(type, id);
    }

    /**
     * Returns the live events of one entity. This sends nothing until something subscribes.
     *
     * @throws IllegalArgumentException if the type is not registered with this node, or the id is invalid
     */
    public <E extends EventSourcedEntity<E, S, V>, S, V> Feed<V> eventsOf(Class<E> type, String id) {
        return entities.eventsOf(type, id);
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
        return ContextualFuture.following(entities.where(type, id));
    }

    /**
     * Returns whether this node has registered with the shard coordinator of each entity type that it hosts, which
     * requires that it has joined a cluster. Once true, the result stays true.
     */
    public boolean isReady() {
        return entities.isReady();
    }

    /** Returns how many shards this node currently hosts, keyed by entity type name. Call-only types are omitted. */
    @Internal
    public SortedMap<String, Integer> localShards() {
        return entities.localShards();
    }

    /** Returns a snapshot of this node's entity counters. */
    public ShardingCounters counters() {
        return entities.counters();
    }

    /**
     * Returns the entities of a type that receive the most messages on this node, busiest first and at most 128. The
     * rates are estimated from a sample of one message in 16, weighted toward the last few minutes.
     *
     * @throws IllegalArgumentException if the type is not registered with this node
     */
    public List<HotEntity> hot(Class<?> type) {
        return entities.hot(type);
    }

    /**
     * Returns the entities of a type on this node that have unanswered {@linkplain Persisted#thenSend outbox messages},
     * longest wait first and at most 128.
     *
     * @throws IllegalArgumentException if the type is not registered with this node
     */
    public List<UnansweredMessages> unanswered(Class<?> type) {
        return entities.unanswered(type);
    }

    /**
     * Returns the total number of unanswered {@linkplain Persisted#thenSend outbox messages} of the entities on this
     * node.
     */
    @Internal
    public long unansweredMessages() {
        return entities.unansweredMessages();
    }

    /**
     * Returns the {@linkplain WorkflowStatus.Phase#STUCK stuck} workflows of a type whose last attempt ran on this
     * node, keyed by id. A node lists at most 1000 workflows of all types together. After a node starts, the list is
     * complete only when each stuck workflow has retried, which takes up to an hour.
     *
     * @throws IllegalArgumentException if the type is not registered with this node
     */
    public SortedMap<String, WorkflowStatus> stuck(Class<? extends Workflow<?, ?>> type) {
        return entities.stuck(type);
    }

    /** Returns the number of stuck workflows on this node, keyed by workflow type name. See {@link #stuck}. */
    @Internal
    public SortedMap<String, Integer> stuckWorkflows() {
        return entities.stuckWorkflows();
    }

    /**
     * Returns this node's view of the shards of a type, ordered by shard number.
     *
     * @throws IllegalArgumentException if the type is not registered with this node
     */
    public List<ShardView> shards(Class<?> type) {
        return entities.shards(type);
    }

    /**
     * Returns the name under which a type is stored. The persistence id of each of its entities begins with this name,
     * followed by {@code |}.
     *
     * @throws IllegalArgumentException if the type is not registered with this node
     */
    @Internal
    public String storedName(Class<?> type) {
        return entities.storedName(type);
    }

    /**
     * Decodes an event that was read directly from the journal, and applies any {@linkplain EventSourcedEntity#upcast
     * upcast}.
     *
     * @param type the class of the entity that stored the event
     * @param stored a journal payload for which {@link #isStoredEvent} returns true
     * @throws IllegalArgumentException if the type is not registered with this node
     * @throws UnserializableMessage if the payload is not an event of that type, or if a newer release has stored a
     *     value in a component that this one lacks
     */
    @Internal
    public Object storedEvent(Class<?> type, String entityId, Object stored) {
        return entities.storedEvent(type, entityId, stored);
    }

    /**
     * Returns whether a journal payload is one of the entity's events. The journal also contains internal entries for
     * stored replies, outbox messages and reminders, which event readers should skip.
     */
    @Internal
    public boolean isStoredEvent(Object stored) {
        return entities.isStoredEvent(stored);
    }

    /**
     * Returns the protocol of the entity types on this node, both hosted and call-only. It is the same on all nodes
     * that run the same release and register the same types.
     */
    public ProtocolTable protocol() {
        return entities.protocol();
    }

    /** Does nothing. The entities stop during the coordinated shutdown of the actor system. */
    @Override
    public void close() {}
}
