package dev.muster.runtime.node;

import dev.muster.crdt.ReplicatedData;
import dev.muster.membership.threads.PerSystemExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/** Lets the entities of an actor system find its replicated data. Thread safe. */
public final class NodeData implements Extension {
    private static final PerSystemExtensionId<NodeData> ID = new PerSystemExtensionId<>(system -> new NodeData());

    private volatile @Nullable ReplicatedData data;

    private NodeData() {}

    public static NodeData of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    public void set(ReplicatedData started) {
        data = started;
    }

    public ReplicatedData get() {
        ReplicatedData started = data;
        if (started == null) {
            throw new IllegalStateException("replicated() needs an entity that a Node hosts");
        }
        return started;
    }
}
