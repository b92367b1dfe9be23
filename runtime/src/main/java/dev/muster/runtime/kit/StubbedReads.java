package dev.muster.runtime.kit;

import dev.muster.crdt.ReplicatedData;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.node.Reach;
import dev.muster.runtime.view.StubbedViews;
import dev.muster.runtime.view.ViewDefinition;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Feed;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** The reach of the entity in an {@code EntityKit}, whose test provides the data of all others. Not thread safe. */
public final class StubbedReads implements Reach {
    private final SimulatedNode node;
    private final Map<Source, StubbedFeed<?>> feeds = new HashMap<>();
    private final Map<Class<?>, Collection<String>> idsByType = new HashMap<>();

    private record Source(Class<?> type, String id) {}

    private StubbedReads(SimulatedNode node) {
        this.node = node;
    }

    public static StubbedReads of(SimulatedNode node) {
        return node.cluster().service(StubbedReads.class, () -> new StubbedReads(node));
    }

    public <T extends EventSourcedEntity<T, S, V>, S, V> void addEvent(Class<T> type, String id, V event) {
        this.<V>feedOf(type, id).append(event);
    }

    public void setIds(Class<?> type, Collection<String> ids) {
        idsByType.put(type, new TreeSet<>(ids));
    }

    @Override
    public ReplicatedData replicated() {
        return SimulatedReplication.dataOf(node);
    }

    @Override
    public <T extends EventSourcedEntity<T, S, V>, S, V> Feed<V> eventsOf(Class<T> type, String id) {
        return feedOf(type, id);
    }

    @SuppressWarnings("unchecked") // The entity class determines the type of the events.
    private <V> StubbedFeed<V> feedOf(Class<?> type, String id) {
        return (StubbedFeed<V>) feeds.computeIfAbsent(new Source(type, id), source -> new StubbedFeed<>());
    }

    @Override
    public <R> ViewQuery<R> query(ViewDefinition<R> view) {
        return StubbedViews.of(node).query(view);
    }

    @Override
    public IdReader idsOf(Class<?> type) {
        return SimulatedReach.readerOf(() -> idsByType.getOrDefault(type, List.of()));
    }
}
