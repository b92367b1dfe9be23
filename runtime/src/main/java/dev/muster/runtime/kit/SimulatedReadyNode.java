package dev.muster.runtime.kit;

import dev.muster.crdt.ReplicatedData;
import dev.muster.entities.foundation.subscription.EntityTopic;
import dev.muster.entities.foundation.subscription.TopicEntity;
import dev.muster.runtime.ReadyNode;
import dev.muster.runtime.coordination.Locks;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Topic;
import dev.muster.sharding.testkit.simulation.SimulatedNode;

record SimulatedReadyNode(SimulatedNode node) implements ReadyNode {
    @Override
    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        return node.entity(type, id);
    }

    @Override
    public <T> Topic<T> topic(String name, Class<T> type) {
        return EntityTopic.of(name, type, id -> entity(TopicEntity.class, id));
    }

    @Override
    public Locks locks() {
        return DeclaredApplication.coordinationOf(node).locks();
    }

    @Override
    public ReplicatedData replicated() {
        return SimulatedReplication.dataOf(node);
    }
}
