package dev.muster.sharding.foundation.threads;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.foundation.codec.PerSystemExtensionId;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;

/**
 * The threads on which one node calls the subscribers of watches, events and topics. The pool grows while subscribers
 * block, as that of the entities does, but is separate from it, so that subscribers can never delay an entity.
 */
public final class SubscriberThreads implements Extension {
    private static final Logger LOG = OneLineLogger.of(SubscriberThreads.class);
    private static final PerSystemExtensionId<SubscriberThreads> ID =
            new PerSystemExtensionId<>(SubscriberThreads::new);
    private static final long SAMPLE_INTERVAL_NANOS = Duration.ofMillis(10).toNanos();

    /** How many subscribers may block at once before the others have to wait. */
    private static final int MAX_THREADS = 1024;

    private final EntityPool pool;
    private volatile boolean isStopped;

    private SubscriberThreads(ExtendedActorSystem system) {
        NodeThreads owner = NodeThreads.of(system);
        this.pool = new EntityPool(
                system.name() + "-muster-subscriber",
                Math.max(4, Runtime.getRuntime().availableProcessors()),
                MAX_THREADS,
                owner,
                (thread, thrown) -> LOG.error("A task failed on thread [{}]", thread.getName(), thrown),
                owner.newElasticPool(owner.named(system.name() + "-muster-subscriber-end"), MAX_THREADS));
        CompletionStage<?> unused = system.getWhenTerminated().whenComplete((done, failure) -> isStopped = true);
        owner.newThread(system.name() + "-muster-subscriber-watchdog", this::runWatchdog)
                .start();
    }

    /** Returns the node's pool, and starts it on first use. */
    public static Executor of(ClassicActorSystemProvider system) {
        return ID.get(system).pool;
    }

    private void runWatchdog() {
        BlockingDetector detector = new BlockingDetector(thread -> {});
        long lastSampleNanos = System.nanoTime();
        while (!isStopped) {
            LockSupport.parkNanos(SAMPLE_INTERVAL_NANOS);
            long nowNanos = System.nanoTime();
            pool.adjustTier(detector.sample(pool.threads(), nowNanos - lastSampleNanos));
            lastSampleNanos = nowNanos;
        }
        pool.shutdown();
    }
}
