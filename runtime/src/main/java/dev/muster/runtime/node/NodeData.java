package dev.muster.runtime.node;

import dev.muster.membership.threads.PerSystemExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/** Lets the entities of an actor system reach its node. Thread safe. */
public final class NodeData implements Extension {
    private static final PerSystemExtensionId<NodeData> ID = new PerSystemExtensionId<>(system -> new NodeData());

    private volatile @Nullable Reach data;

    private NodeData() {}

    public static NodeData of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    public void set(Reach started) {
        data = started;
    }

    public Reach get() {
        Reach started = data;
        if (started == null) {
            throw new IllegalStateException("EntityContext needs an entity that a Node hosts");
        }
        return started;
    }
}
