package dev.muster.sharding.request;

import dev.muster.membership.NodeId;
import dev.muster.sharding.codec.PerSystemExtensionId;
import dev.muster.sharding.codec.ProtocolRegistry;
import dev.muster.sharding.codec.ShardingStats;
import dev.muster.sharding.observation.ObservedActivity;
import dev.muster.sharding.request.PendingAsk.Options;
import dev.muster.sharding.threads.EntityThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.Scheduler;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContextExecutor;

/**
 * The requests of one node that are not answered yet. They have no actor, and no timer of their own unless they are repeated. Most are answered
 * before anybody has to know of them, so they are only strung together; a sweep now and then keeps those that are still open, and ends those whose
 * time is up. Only what goes to another node gets a number, by which its answer finds it. Thread safe.
 */
public final class AskRegistry implements Extension {
    /** How many may be open for longer than a sweep's period; further ones are refused. */
    static final int MAX_PENDING_ASKS = 1_000_000;

    /** When so many are strung together, whoever asks sweeps. */
    private static final int MAX_UNSWEPT_ASKS = 100_000;

    private static final PerSystemExtensionId<AskRegistry> ID = new PerSystemExtensionId<>(AskRegistry::new);
    private static final Duration SWEEP_PERIOD = Duration.ofMillis(20);

    /** How long an answered ask may be kept, with its reply. */
    private static final Duration FULL_SCAN_PERIOD = Duration.ofSeconds(1);

    private final RecentAsks recent = new RecentAsks();

    /** What was open at a sweep. Belongs to the sweep, as do the next three. */
    private List<PendingAsk<?>> longRunning = new ArrayList<>();

    /** None of these has an earlier deadline. */
    private long earliestDeadlineNanos = Long.MAX_VALUE;

    /** When they were last looked through. */
    private long lastScanNanos;

    /** How many of them were open then. */
    private int sizeAfterLastScan;

    private volatile boolean isFull;
    private volatile boolean isTerminated;

    private final Map<Long, PendingAsk<?>> remoteAsks = new ConcurrentHashMap<>();
    private final AtomicLong lastCorrelationId = new AtomicLong();

    private final long originNanos = System.nanoTime();
    private final Scheduler scheduler;
    private final ExecutionContextExecutor executor;
    private final EntityThreads threads;
    private final ProtocolRegistry protocols;
    private final ShardingStats counters;

    private AskRegistry(ExtendedActorSystem system) {
        this.executor = system.dispatchers().lookup("muster.sharding.expiry-dispatcher");
        this.threads = EntityThreads.of(system);
        this.protocols = ProtocolRegistry.of(system);
        this.counters = ShardingStats.of(system);
        this.scheduler = system.scheduler();
        scheduler.scheduleWithFixedDelay(SWEEP_PERIOD, SWEEP_PERIOD, this::sweep, executor);
        system.registerOnTermination(this::expireAll);
    }

    /** Those of an actor system. */
    public static AskRegistry of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** A new one; it has failed already when too many are open. */
    public <R> PendingAsk<R> newAsk(AskTarget target, String entityId, Class<?> requestClass, Duration timeout) {
        return newAsk(target, entityId, requestClass, timeout, null);
    }

    /** The same for one that may be observed. */
    public <R> PendingAsk<R> newAsk(
            AskTarget target,
            String entityId,
            Class<?> requestClass,
            Duration timeout,
            @Nullable ObservedActivity activity) {
        PendingAsk<R> ask =
                new PendingAsk<>(this, target, entityId, requestClass, new Options(elapsedNanos(), timeout, activity));
        if (isFull) {
            counters.overloads.increment();
            ask.fail(
                    ReplyStatus.OVERLOADED, "This node has reached its limit of " + MAX_PENDING_ASKS + " pending asks");
            return ask;
        }
        if (recent.add(ask) >= MAX_UNSWEPT_ASKS) {
            sweep();
        }
        if (isTerminated) {
            ask.fail(ReplyStatus.NOT_OWNER, "This node has stopped; nothing was done");
        }
        return ask;
    }

    /** A number for an ask that goes to another node. */
    long registerRemoteAsk(PendingAsk<?> ask) {
        long correlationId = lastCorrelationId.incrementAndGet();
        remoteAsks.put(correlationId, ask);
        return correlationId;
    }

    /** An ask that went to another node has ended. */
    void unregisterRemoteAsk(long correlationId) {
        remoteAsks.remove(correlationId);
    }

    /** Has an ask sent again after a while. */
    void scheduleResend(PendingAsk<?> ask, long delayNanos) {
        schedule(delayNanos, ask::resend, ask::expire);
    }

    /** Does something after a while, or something else at once when the actor system ends. */
    public void schedule(long delayNanos, Runnable action, Runnable onTerminated) {
        try {
            scheduler.scheduleOnce(Duration.ofNanos(delayNanos), action, executor);
        } catch (IllegalStateException terminated) {
            onTerminated.run();
        }
    }

    /** The answer to a request of this node has come from another. */
    public void onRemoteReply(long correlationId, EncodedReply answer) {
        PendingAsk<?> ask = remoteAsks.remove(correlationId);
        if (ask == null) {
            counters.lateReplies.increment();
        } else {
            ask.replyEncoded(answer);
        }
    }

    /** A node that requests were sent to has been removed: nobody will answer them. */
    public void onNodeRemoved(NodeId node) {
        for (PendingAsk<?> ask : remoteAsks.values()) {
            if (node.equals(ask.sentTo())) {
                executor.execute(() -> {
                    if (node.equals(ask.sentTo())) { // else it has been refused just now, and is repeated
                        expire(ask, counters.lostAsks);
                    }
                });
            }
        }
    }

    /** The time of an ask is up. */
    void onDeadlineReached(PendingAsk<?> ask) {
        expire(ask, counters.expiredAsks);
    }

    /** Completes when those that are open now have ended, however. */
    public synchronized CompletableFuture<?> whenCurrentAsksComplete() {
        sweep();
        return CompletableFuture.allOf(longRunning.toArray(CompletableFuture[]::new));
    }

    /** How many other nodes have to answer. */
    public int remoteAskCount() {
        return remoteAsks.size();
    }

    public EntityThreads threads() {
        return threads;
    }

    ProtocolRegistry protocols() {
        return protocols;
    }

    /** The time since this was made. */
    long elapsedNanos() {
        return System.nanoTime() - originNanos;
    }

    private synchronized void sweep() {
        long nowNanos = elapsedNanos();
        for (PendingAsk<?> next = recent.takeAll(); next != null; next = next.unlinkPrevious()) {
            if (!releaseIfDoneOrExpired(next, nowNanos)) {
                longRunning.add(next);
            }
        }
        if (isFullScanDue(nowNanos)) {
            earliestDeadlineNanos = Long.MAX_VALUE;
            longRunning.removeIf(ask -> releaseIfDoneOrExpired(ask, nowNanos));
            lastScanNanos = nowNanos;
            sizeAfterLastScan = longRunning.size();
        }
        isFull = longRunning.size() > MAX_PENDING_ASKS;
    }

    /** Looking whenever they have doubled costs little for each ask, and lets answered ones go before the garbage collector has to copy them. */
    private boolean isFullScanDue(long nowNanos) {
        return earliestDeadlineNanos <= nowNanos
                || nowNanos - lastScanNanos >= FULL_SCAN_PERIOD.toNanos()
                || longRunning.size() > Math.min(2 * sizeAfterLastScan, MAX_PENDING_ASKS);
    }

    private boolean releaseIfDoneOrExpired(PendingAsk<?> ask, long nowNanos) {
        if (ask.isFinished()) {
            ask.release();
            return true;
        }
        if (ask.deadlineNanos() <= nowNanos) {
            executor.execute(() -> onDeadlineReached(ask));
            return true;
        }
        earliestDeadlineNanos = Math.min(earliestDeadlineNanos, ask.deadlineNanos());
        return false;
    }

    /** Nobody answers any more. Not with the lock: what is attached to a future may ask again. */
    private void expireAll() {
        isTerminated = true;
        List<PendingAsk<?>> remaining;
        synchronized (this) {
            sweep();
            remaining = longRunning;
            longRunning = new ArrayList<>();
        }
        remaining.forEach(PendingAsk::expire);
    }

    private static void expire(PendingAsk<?> ask, LongAdder counter) {
        if (ask.expire()) {
            counter.increment();
        }
    }
}
