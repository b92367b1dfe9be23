package dev.muster.entityapi.spi;

import dev.muster.membership.NodeId;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Feed;
import dev.muster.sharding.HotEntity;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.ShardView;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.ShardingCounters;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;

/** The entity types of one node. {@link Sharding} documents the methods. Thread safe. */
public interface HostedEntities {
    <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id);

    <E extends EventSourcedEntity<E, S, V>, S, V> Feed<V> eventsOf(Class<E> type, String id);

    CompletionStage<Optional<NodeId>> where(Class<?> type, String id);

    boolean isReady();

    SortedMap<String, Integer> localShards();

    ShardingCounters counters();

    List<HotEntity> hot(Class<?> type);

    List<UnansweredMessages> unanswered(Class<?> type);

    long unansweredMessages();

    SortedMap<String, WorkflowStatus> stuck(Class<? extends Workflow<?, ?>> type);

    SortedMap<String, Integer> stuckWorkflows();

    List<ShardView> shards(Class<?> type);

    String storedName(Class<?> type);

    Object storedEvent(Class<?> type, String entityId, Object stored);

    boolean isStoredEvent(Object stored);

    ProtocolTable protocol();
}
