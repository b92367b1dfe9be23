package dev.muster.entities.foundation.threads;

import com.typesafe.config.Config;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The threads on which one node runs user code. The journal, routing and membership never use them. A watchdog thread
 * samples the entity pool while it has work, lets it grow while handlers block, and reports those handlers. Thread safe.
 */
public final class EntityThreads implements Extension, EntityExecutor {
    /** The id of the Pekko dispatcher on the entity pool. It exists once {@link #of} has been called. */
    public static final String DISPATCHER = "muster.sharding.entity-dispatcher";

    private static final Logger LOG = OneLineLogger.of(EntityThreads.class);
    private static final PerSystemExtensionId<EntityThreads> ID = new PerSystemExtensionId<>(EntityThreads::new);
    private static final long SAMPLE_INTERVAL_NANOS = Duration.ofMillis(10).toNanos();

    /** Bounds the delay of a missed wake-up, because a fork-join pool only estimates whether it is idle. */
    private static final Duration MAX_WATCHDOG_SLEEP = Duration.ofSeconds(1);

    /** A burst that drains faster than this does not take the node out of the load balancer. */
    private static final long SATURATION_GRACE_NANOS = Duration.ofSeconds(1).toNanos();

    private final BlockingLimits limits;
    private final int maxBlocked;
    private final NodeThreads owner;
    private final EntityPool pool;
    private final BlockingLog log = new BlockingLog();
    private final LongAdder blockedHandlers = new LongAdder();
    private final Map<String, BlockingCalls> blockingCalls = new ConcurrentHashMap<>();
    private volatile List<ThreadProgress> blocked = List.of();
    private volatile boolean isSaturated;
    private volatile boolean isStopped;

    private EntityThreads(ExtendedActorSystem system) {
        Config config = system.settings().config();
        int minThreads = DefaultDispatcherSize.parallelism(config);
        this.limits = BlockingLimits.read(config);
        this.maxBlocked =
                Math.max(minThreads, Math.max(limits.maxHandlers(), DefaultDispatcherSize.maxThreads(config)));
        this.owner = NodeThreads.of(system);
        this.pool = new EntityPool(
                system.name() + "-muster-entity",
                minThreads,
                maxBlocked,
                owner,
                (thread, thrown) -> LOG.error("A task failed on thread [{}]", thread.getName(), thrown),
                system.dispatcher());
        system.dispatchers()
                .registerConfigurator(DISPATCHER, new PoolDispatcher(DISPATCHER, system.dispatchers(), pool));
        Thread watchdog = owner.newThread(system.name() + "-muster-entity-watchdog", this::runWatchdog);
        system.registerOnTermination(() -> {
            isStopped = true;
            LockSupport.unpark(watchdog);
        });
        watchdog.start();
    }

    public static EntityThreads of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Returns the executor for handlers and for the callbacks of asks. */
    @Override
    public Executor executor() {
        return pool;
    }

    @Override
    public BlockingCalls blockingCalls(String typeName) {
        return blockingCalls.computeIfAbsent(typeName, name -> new BlockingCalls(name, limits.callThreads(), owner));
    }

    @Override
    public @Nullable RunningEntity handlingEntity() {
        RunningEntity running = runningEntity();
        return running != null && running.isInUserCode() ? running : null;
    }

    private @Nullable RunningEntity runningEntity() {
        ThreadProgress thread = ThreadProgress.current();
        return thread == null || thread.pool != pool ? null : thread.entity();
    }

    /**
     * Checks a thread that is about to wait for an entity's reply, and warns if it is running a handler.
     *
     * @return the failure to raise if the thread is running that very entity, otherwise null
     */
    @Override
    public @Nullable IllegalStateException checkWaitForReply(String typeName, String entityId) {
        RunningEntity waiter = runningEntity();
        if (waiter == null) {
            return null;
        }
        if (waiter.entityType().equals(typeName) && waiter.entityId().equals(entityId)) {
            return selfWaitError(waiter.label());
        }
        waiter.onWaitFor(typeName, entityId);
        log.warnAboutAwait(waiter);
        return null;
    }

    /** Creates the exception for an entity that waits for its own reply. */
    public static IllegalStateException selfWaitError(String label) {
        return new IllegalStateException(label + " cannot wait for its own reply, because it handles one request at a"
                + " time. Call the code directly, or use self().tell(...) or pipe(self().ask(...), ...)");
    }

    /** Returns how many handlers have blocked for more than a second since the node started. */
    public long blockedHandlerCount() {
        return blockedHandlers.sum();
    }

    /** Returns how many entity threads are blocked now. */
    public int blockedThreadCount() {
        return blocked.size();
    }

    /** Returns how many blocking calls are running or queued, by entity type. */
    public Map<String, Integer> blockingCallsInProgress() {
        return blockingCalls.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, entry -> entry.getValue().inProgressCount()));
    }

    /**
     * Returns a description of the cause if the limit on blocked handlers is reached and other entities are delayed.
     */
    public Optional<String> saturationReason() {
        if (!isSaturated) {
            return Optional.empty();
        }
        List<ThreadProgress> threads = blocked;
        String culprit = threads.stream()
                .map(ThreadProgress::entity)
                .filter(Objects::nonNull)
                .map(entity -> entity.entityType() + " " + BlockingLog.describeActivity(entity))
                .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()))
                .entrySet()
                .stream()
                .max(Map.Entry.comparingByValue())
                .map(largestGroup -> ", " + largestGroup.getValue() + " of them in " + largestGroup.getKey())
                .orElse("");
        return Optional.of(threads.size() + " handlers are blocked" + culprit + "; muster.blocking.max-handlers is "
                + maxBlocked + ", so other entities have to wait");
    }

    /** Handlers that await a reply get spare threads, so they count only while other work is queued behind them. */
    private boolean isAtLimit() {
        List<ThreadProgress> threads = blocked;
        return threads.size() >= maxBlocked
                && (pool.hasQueuedTasks()
                        || threads.stream()
                                        .filter(thread -> !thread.isInManagedBlock())
                                        .count()
                                >= maxBlocked);
    }

    private void runWatchdog() {
        BlockingDetector detector = new BlockingDetector(thread -> {
            blockedHandlers.increment();
            log.logBlockedHandler(thread);
        });
        long lastSampleNanos = System.nanoTime();
        long belowLimitNanos = lastSampleNanos;
        while (!isStopped) {
            LockSupport.parkNanos(SAMPLE_INTERVAL_NANOS);
            long nowNanos = System.nanoTime();
            try {
                blocked = detector.sample(pool.threads(), nowNanos - lastSampleNanos);
                pool.adjustTier(blocked);
            } catch (Throwable thrown) { // Without the watchdog, blocked handlers would stop all entities.
                LOG.error("Failed to check the entity threads for blocked handlers", thrown);
            }
            lastSampleNanos = nowNanos;
            if (!isAtLimit()) {
                belowLimitNanos = nowNanos;
            }
            isSaturated = nowNanos - belowLimitNanos >= SATURATION_GRACE_NANOS;
            if (blocked.isEmpty() && !isStopped) {
                pool.awaitWork(MAX_WATCHDOG_SLEEP);
            }
        }
        pool.shutdown();
        blockingCalls.values().forEach(BlockingCalls::stop);
    }
}
