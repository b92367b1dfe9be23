package dev.muster.entities.foundation.request;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.request.PendingAsk.Options;
import dev.muster.entities.foundation.threads.EntityExecutor;
import dev.muster.entities.foundation.threads.EntityThreads;
import dev.muster.entities.foundation.threads.OnDemandTimer;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.membership.NodeId;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.ApplicationCode;
import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.membership.threads.ShutdownProgress;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.Scheduler;
import org.apache.pekko.dispatch.ExecutionContexts;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContextExecutor;

/**
 * Tracks the pending asks of one node and times them out. An ask has no actor, and no timer of its own unless it is
 * being retried.
 *
 * <p>Most asks complete quickly, so a new ask is only pushed onto a lock-free list. A periodic sweep takes that list,
 * keeps the asks that are still pending, and expires those past their deadline. It runs only while there are asks. Only
 * an ask that is sent to another node gets a correlation id and an entry in a map. Thread safe.
 */
public final class AskRegistry implements Extension {
    /** The maximum number of asks that may stay pending across a sweep. Further asks fail as overloaded. */
    static final int MAX_PENDING_ASKS = 1_000_000;

    /** When this many asks have accumulated since the last sweep, the calling thread runs a sweep itself. */
    private static final int MAX_UNSWEPT_ASKS = 100_000;

    private static final PerSystemExtensionId<AskRegistry> ID = new PerSystemExtensionId<>(AskRegistry::start);
    private static final String NODE_STOPPED = "This node has stopped; nothing was done";
    private static final Duration MAX_WAIT_FOR_CALLBACKS = Duration.ofSeconds(1);
    private static final Duration SWEEP_PERIOD = Duration.ofMillis(20);

    /** The longest time that a completed ask, and thus its reply, stays referenced. */
    private static final Duration FULL_SCAN_PERIOD = Duration.ofSeconds(1);

    /** Up to this many asks are all checked in every sweep, so that the timer stops soon after they complete. */
    private static final int MAX_ASKS_SCANNED_ALWAYS = 16;

    /** A completed ask keeps its reply in memory, so this much of large replies brings the next full scan forward. */
    private static final long MAX_RETAINED_REPLY_BYTES = 1 << 20;

    private static final int MIN_COUNTED_REPLY_BYTES = 4 << 10;

    private final AtomicLong retainedReplyBytes = new AtomicLong();
    private final RecentAsks recent = new RecentAsks();
    private final IdempotentCalls idempotentCalls = new IdempotentCalls();

    /** The asks that were still pending at a sweep. This field and the next three are guarded by this object's lock. */
    @GuardedBy("this")
    private List<PendingAsk<?>> longRunning = new ArrayList<>();

    /** No long-running ask has an earlier deadline. */
    private long earliestDeadlineNanos = Long.MAX_VALUE;

    @GuardedBy("this")
    private long lastScanNanos;

    @GuardedBy("this")
    private int sizeAfterLastScan;

    private volatile boolean isFull;
    private volatile boolean isTerminated;

    private final Map<Long, PendingAsk<?>> remoteAsks = new ConcurrentHashMap<>();

    /** What to run for each scheduled task if the node stops, because Pekko's scheduler then drops its tasks. */
    private final Map<Object, Runnable> abortActions = new ConcurrentHashMap<>();

    private final AtomicLong lastCorrelationId = new AtomicLong();

    private final long originNanos;
    private final Platform platform;
    private final Scheduler scheduler;
    private final ExecutionContextExecutor executor;
    private final EntityExecutor threads;
    private final ProtocolRegistry protocols;
    private final MemoryBudget budget;
    private final LargeReplies largeReplies;
    private final AskCharges charges;
    private final ShardingStats counters;
    private final OnDemandTimer sweepTimer;

    /**
     * Creates a registry that expires asks only when its owner calls {@link #sweep}.
     *
     * @param executor runs retries and expires asks
     */
    public AskRegistry(
            ActorSystem system,
            ExecutionContextExecutor executor,
            EntityExecutor threads,
            ProtocolRegistry protocols,
            MemoryBudget budget) {
        this(system, executor, threads, protocols, budget, sweep -> {});
    }

    private AskRegistry(
            ActorSystem system,
            ExecutionContextExecutor executor,
            EntityExecutor threads,
            ProtocolRegistry protocols,
            MemoryBudget budget,
            Executor afterSweepPeriod) {
        this.budget = budget;
        this.charges = new AskCharges(budget);
        this.largeReplies = new LargeReplies(budget, task -> threads.executor().execute(task));
        this.platform = Platform.of(system);
        this.originNanos = platform.nanoTime();
        this.executor = executor;
        this.threads = threads;
        this.protocols = protocols;
        this.counters = ShardingStats.of(system);
        this.scheduler = system.scheduler();
        this.sweepTimer = new OnDemandTimer(afterSweepPeriod, this::sweep, this::needsSweep);
    }

    private static AskRegistry start(ExtendedActorSystem system) {
        ExecutionContextExecutor sweeper = system.dispatchers().lookup("muster.sharding.expiry-dispatcher");
        Executor callbacks =
                ApplicationCode.of(system).newExecutor("muster-ask-callback", "The retry or timeout of an ask");
        AskRegistry asks = new AskRegistry(
                system,
                ExecutionContexts.fromExecutor(callbacks),
                EntityThreads.of(system),
                ProtocolRegistry.of(system),
                MemoryBudget.of(system),
                OnDemandTimer.delayed(system.scheduler(), SWEEP_PERIOD, sweeper));
        system.registerOnTermination(asks::expireAll);
        // A blocked handler can keep the system from terminating, and the asks must fail even then.
        CompletableFuture<Void> unused = ShutdownProgress.whenStopped(system).thenRun(asks::expireAll);
        return asks;
    }

    public static AskRegistry of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Creates a pending ask. The returned ask has already failed if too many are pending or the node has stopped. */
    public <R> PendingAsk<R> newAsk(AskTarget target, String entityId, Class<?> requestClass, Duration timeout) {
        return newAsk(target, entityId, requestClass, timeout, null);
    }

    /** Creates a pending ask that reports its outcome to {@code activity}, if that is not null. */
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
        sweepTimer.arm();
        if (isTerminated) {
            ask.fail(ReplyStatus.NOT_OWNER, NODE_STOPPED);
        }
        return ask;
    }

    /** Throws {@link NotOwner} if the node has stopped. */
    public void requireRunning() {
        if (isTerminated) {
            throw new NotOwner(NODE_STOPPED);
        }
    }

    /** Registers an ask that is sent to another node, and returns its correlation id. */
    long registerRemoteAsk(PendingAsk<?> ask) {
        long correlationId = lastCorrelationId.incrementAndGet();
        remoteAsks.put(correlationId, ask);
        return correlationId;
    }

    void unregisterRemoteAsk(long correlationId) {
        remoteAsks.remove(correlationId);
    }

    void scheduleResend(PendingAsk<?> ask, long delayNanos) {
        schedule(delayNanos, ask::resend, ask::expire);
    }

    /**
     * Runs {@code action} after a delay. If the node stops first, or has already stopped, runs {@code onTerminated}
     * instead.
     */
    public void schedule(long delayNanos, Runnable action, Runnable onTerminated) {
        Object task = new Object();
        abortActions.put(task, onTerminated);
        try {
            scheduler.scheduleOnce(
                    Duration.ofNanos(delayNanos),
                    () -> {
                        if (abortActions.remove(task) != null) {
                            action.run();
                        }
                    },
                    executor);
            if (isTerminated) {
                abort(task);
            }
        } catch (IllegalStateException terminated) {
            abort(task);
        }
    }

    private void abort(Object task) {
        Runnable onTerminated = abortActions.remove(task);
        if (onTerminated != null) {
            onTerminated.run();
        }
    }

    /** Completes the ask that a reply from another node refers to, or counts the reply as late. */
    public void onRemoteReply(long correlationId, EncodedReply answer) {
        PendingAsk<?> ask = remoteAsks.remove(correlationId);
        if (ask == null) {
            counters.lateReplies.increment();
        } else {
            ask.replyEncoded(answer);
        }
    }

    /** Returns the request of an ask that another node has handed back, or null if the ask has completed. */
    public @Nullable RequestDelivery takeBack(long correlationId) {
        PendingAsk<?> ask = remoteAsks.remove(correlationId);
        return ask == null ? null : ask.takeBack();
    }

    /**
     * Starts an idempotent request if there is room to keep it, and charges for it until it has completed.
     *
     * @param sender see {@link IdempotentCalls#add}
     * @param bytes the estimated memory of the request
     * @throws Overloaded if there is no room; nothing was started
     */
    public <R> CompletionStage<R> startCharged(
            AskTarget target,
            Class<?> requestClass,
            IdempotentCalls.Id id,
            long sender,
            int bytes,
            RetryingAsk<R> call) {
        String entityId = id.entityId();
        AskCharges.Holder holder = new AskCharges.Holder(target, entityId, requestClass);
        if (!charges.hasRoom(holder, bytes)) {
            throw new Overloaded(recordRefusal(target.protocol().name() + " [" + entityId + "]"));
        }
        charges.charge(holder, bytes);
        sweepTimer.arm();
        idempotentCalls.add(id, sender, call);
        return call.start(() -> {
            idempotentCalls.remove(id, call);
            charges.charge(holder, -bytes);
        });
    }

    public IdempotentCalls idempotentCalls() {
        return idempotentCalls;
    }

    Executor executor() {
        return executor;
    }

    /** Counts an ask that has no room, and returns the message for its caller. */
    String recordRefusal(String entityLabel) {
        counters.overloads.increment();
        budget.recordRefusal(MemoryUse.PENDING_ASKS);
        return entityLabel + ": the pending asks of this node hold their share of its memory budget; nothing was done";
    }

    /** Fails the asks that were sent to a removed node, because no reply can arrive. */
    public void onNodeRemoved(NodeId node) {
        for (PendingAsk<?> ask : remoteAsks.values()) {
            if (node.equals(ask.sentTo())) {
                executor.execute(() -> {
                    if (node.equals(ask.sentTo())) { // Otherwise it was just rejected and is being retried.
                        expire(ask, counters.lostAsks);
                    }
                });
            }
        }
    }

    AskCharges charges() {
        return charges;
    }

    LargeReplies largeReplies() {
        return largeReplies;
    }

    void onEncodedReply(int bytes) {
        if (bytes >= MIN_COUNTED_REPLY_BYTES) {
            retainedReplyBytes.addAndGet(bytes);
        }
    }

    void onDeadlineReached(PendingAsk<?> ask) {
        expire(ask, counters.expiredAsks);
    }

    /** Returns a future that completes when all currently pending asks have succeeded or failed. */
    public synchronized CompletableFuture<?> whenCurrentAsksComplete() {
        sweep();
        return CompletableFuture.allOf(
                longRunning.stream().filter(ask -> !ask.isPoll()).toArray(CompletableFuture[]::new));
    }

    /** Returns the requests of the pending asks that entities have made, wherever they are. */
    public synchronized List<RequestDelivery> pendingRequestsOfEntities() {
        sweep();
        return longRunning.stream()
                .map(PendingAsk::delivery)
                .filter(Objects::nonNull)
                .filter(delivery -> delivery.sender() != null)
                .toList();
    }

    public int remoteAskCount() {
        return remoteAsks.size();
    }

    public Platform platform() {
        return platform;
    }

    public MemoryBudget budget() {
        return budget;
    }

    public EntityExecutor threads() {
        return threads;
    }

    ProtocolRegistry protocols() {
        return protocols;
    }

    /** Returns the time since this registry was created, which is the time base of all deadlines. */
    long elapsedNanos() {
        return platform.nanoTime() - originNanos;
    }

    public synchronized void sweep() {
        long nowNanos = elapsedNanos();
        for (PendingAsk<?> next = recent.takeAll(); next != null; next = next.unlinkPrevious()) {
            if (!releaseIfDoneOrExpired(next, nowNanos)) {
                longRunning.add(next);
            }
        }
        if (isFullScanDue(nowNanos)) {
            earliestDeadlineNanos = Long.MAX_VALUE;
            retainedReplyBytes.set(0);
            longRunning.removeIf(ask -> releaseIfDoneOrExpired(ask, nowNanos));
            lastScanNanos = nowNanos;
            sizeAfterLastScan = longRunning.size();
        }
        isFull = longRunning.size() > MAX_PENDING_ASKS;
        charges.refresh();
    }

    private synchronized boolean needsSweep() {
        return !recent.isEmpty() || !longRunning.isEmpty() || charges.needsRefresh();
    }

    /**
     * Scanning whenever the list has doubled has a low amortized cost per ask, and releases completed asks before the
     * garbage collector has to copy them.
     */
    @GuardedBy("this")
    private boolean isFullScanDue(long nowNanos) {
        return longRunning.size() <= MAX_ASKS_SCANNED_ALWAYS
                || earliestDeadlineNanos <= nowNanos
                || retainedReplyBytes.get() > MAX_RETAINED_REPLY_BYTES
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
        ask.chargeIfWaiting(nowNanos);
        return false;
    }

    /**
     * Fails all pending asks at shutdown. They are completed outside the lock, because their callbacks may ask again.
     */
    private void expireAll() {
        isTerminated = true;
        List<PendingAsk<?>> remaining;
        synchronized (this) {
            sweep();
            remaining = longRunning;
            longRunning = new ArrayList<>();
        }
        expireOnOtherThreads(remaining.stream().<Runnable>map(ask -> ask::expire));
        expireOnOtherThreads(abortActions.keySet().stream().map(task -> () -> abort(task)));
    }

    /** The wait is limited, because a callback that blocks must not keep the node from stopping. */
    private void expireOnOtherThreads(Stream<Runnable> expiries) {
        CompletableFuture<?>[] started = expiries.map(expiry -> CompletableFuture.runAsync(expiry, executor))
                .toArray(CompletableFuture[]::new);
        try {
            CompletableFuture.allOf(started).get(MAX_WAIT_FOR_CALLBACKS.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException unfinished) { // The other asks fail all the same.
        }
    }

    private static void expire(PendingAsk<?> ask, LongAdder counter) {
        if (ask.expire()) {
            counter.increment();
        }
    }
}
