package dev.muster.entities.foundation.threads;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/**
 * The threads on which one node calls the subscribers of watches, events and topics. The pool grows while subscribers
 * block, as that of the entities does, but is separate from it, so that subscribers can never delay an entity.
 */
public final class SubscriberThreads implements Extension {
    private static final PerSystemExtensionId<SubscriberThreads> ID =
            new PerSystemExtensionId<>(SubscriberThreads::new);

    /** How many subscribers may block at once before the others have to wait. */
    private static final int MAX_THREADS = 1024;

    private final AdaptivePool pool;

    private SubscriberThreads(ExtendedActorSystem system) {
        this.pool = new AdaptivePool(
                system.name() + "-muster-subscriber",
                Math.max(2, Runtime.getRuntime().availableProcessors()),
                MAX_THREADS,
                NodeThreads.of(system));
        CompletionStage<?> unused = system.getWhenTerminated().whenComplete((done, failure) -> pool.shutdown());
    }

    /** Returns the node's pool, which starts threads on first use. */
    public static Executor of(ClassicActorSystemProvider system) {
        return ID.get(system).pool;
    }
}
