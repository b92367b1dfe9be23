package dev.muster.runtime.startup;

import dev.muster.crdt.ReplicatedData;
import dev.muster.runtime.Node;
import dev.muster.runtime.ReadyNode;
import dev.muster.runtime.coordination.Locks;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Topic;

record RealReadyNode(Node node) implements ReadyNode {
    @Override
    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        return node.entity(type, id);
    }

    @Override
    public <T> Topic<T> topic(String name, Class<T> type) {
        return node.topic(name, type);
    }

    @Override
    public Locks locks() {
        return node.locks();
    }

    @Override
    public ReplicatedData replicated() {
        return node;
    }
}
