package dev.muster.runtime;

import dev.muster.crdt.ReplicatedData;
import dev.muster.runtime.coordination.Locks;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Topic;

/**
 * The node that {@link Node.Builder#onReady} passes to the application, which is a real one or a simulated node of an
 * {@link ApplicationKit}. Each method behaves like that of {@link Node}. Do not implement this interface.
 */
public interface ReadyNode {
    /** Returns a reference to an entity, as {@link Node#entity} does. */
    <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id);

    /** Returns a topic, as {@link Node#topic} does. */
    <T> Topic<T> topic(String name, Class<T> type);

    /** Returns the locks and semaphores, as {@link Node#locks} does. */
    Locks locks();

    /** Returns the node's replicated data and presence. */
    ReplicatedData replicated();
}
