package dev.muster.sharding.cluster.placement;

import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * Keeps this node's shards from starting until something that entities need is there. It is open by default. Thread
 * safe.
 */
public final class HostingGate implements Extension {
    private static final PerSystemExtensionId<HostingGate> ID = new PerSystemExtensionId<>(system -> new HostingGate());

    private volatile CompletableFuture<?> opened = CompletableFuture.completedFuture(true);

    private HostingGate() {}

    public static HostingGate of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Closes the gate until the future completes. Call this before the node joins. */
    public void closeUntil(CompletableFuture<?> condition) {
        opened = condition;
    }

    public CompletableFuture<?> whenOpen() {
        return opened;
    }
}
