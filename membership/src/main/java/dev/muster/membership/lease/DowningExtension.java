package dev.muster.membership.lease;

import com.typesafe.config.Config;
import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.Subscription;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DecisionHistory;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.swim.SwimExtension;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * What others may know of the downing of one actor system, and what they may tell it. Written by {@link DowningActor} alone, read by
 * anyone. Thread safe.
 */
public final class DowningExtension implements Extension {
    private static final Logger LOG = OneLineLogger.of(DowningExtension.class);

    /** Where others are told, who may take their time: {@link DowningActor} renews the lease meanwhile. */
    private final Executor callbackExecutor;

    private final boolean isLeaseRequired;
    private volatile long leaseExpiryNanos = System.nanoTime();
    private volatile long removedLeaseExpiryNanos = leaseExpiryNanos;
    private final CompletableFuture<Void> firstLease = new CompletableFuture<>();
    private final DecisionHistory decisions = new DecisionHistory();
    private final List<Consumer<Decision>> listeners = new CopyOnWriteArrayList<>();
    /** Ends when the listeners have been told all decisions so far. */
    private CompletableFuture<Void> lastNotification = CompletableFuture.completedFuture(null);

    private volatile @Nullable ActorRef actor;

    DowningExtension(ExtendedActorSystem system) {
        this.callbackExecutor = system.dispatchers().lookup(SwimExtension.BLOCKING_DISPATCHER);
        Config config = system.settings().config();
        this.isLeaseRequired =
                MusterDowning.isConfiguredProvider(config) && !config.getBoolean(DowningConfig.DRY_RUN_KEY);
        if (!isLeaseRequired) {
            firstLease.complete(null);
        }
    }

    /** The one of {@code system}. */
    public static DowningExtension get(ActorSystem system) {
        return DowningExtensionId.INSTANCE.get(system);
    }

    /** Whether nodes here need a lease to act. */
    public boolean isLeaseRequired() {
        return isLeaseRequired;
    }

    /** Whether this node may act now. */
    public boolean mayAct() {
        return !isLeaseRequired || leaseExpiryNanos - System.nanoTime() > 0;
    }

    /** For how long it may. */
    public Duration remainingLeaseTime() {
        return isLeaseRequired
                ? Duration.ofNanos(Math.max(0, leaseExpiryNanos - System.nanoTime()))
                : Duration.ofNanos(Long.MAX_VALUE);
    }

    /** Completes once this node has a lease for the first time; nobody who waits for that holds up another. */
    public CompletionStage<Void> whenFirstLeaseGranted() {
        return firstLease.isDone()
                ? firstLease.minimalCompletionStage()
                : firstLease.thenRunAsync(() -> {}, callbackExecutor);
    }

    /** Completes when no removed member can act any more. */
    public CompletionStage<Void> whenRemovedMembersFenced() {
        long remainingNanos = removedLeaseExpiryNanos - System.nanoTime();
        return remainingNanos <= 0
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.runAsync(
                        () -> {},
                        CompletableFuture.delayedExecutor(remainingNanos, TimeUnit.NANOSECONDS, callbackExecutor));
    }

    /** Whoever started the process of {@code node} says that it has ended. Does nothing where Muster does not down. */
    public void reportProcessExit(NodeId node) {
        ActorRef current = actor;
        if (current != null) {
            current.tell(new DowningActor.ProcessExited(node), ActorRef.noSender());
        }
    }

    /** This node is of the cluster {@code clusterId}, of which {@code recordClient} keep a record; {@code knownRecord} is the last that was seen. */
    public void attachRecordStore(long clusterId, ClusterRecordClient recordClient, ClusterRecord knownRecord) {
        ActorRef current = actor;
        if (current != null) {
            current.tell(
                    new DowningActor.RecordStoreAttached(clusterId, recordClient, knownRecord), ActorRef.noSender());
        }
    }

    /** The last decisions of this node, the oldest first. */
    public List<Decision> decisions() {
        synchronized (decisions) {
            return decisions.decisions();
        }
    }

    /** Calls {@code listener} with each decision from now on, in their order, on a thread that may block. */
    public Subscription addDecisionListener(Consumer<Decision> listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    /** A listener is not ours: however long it takes and whatever it throws, nobody else waits for it but the other listeners. */
    void publishDecision(Decision decision) {
        synchronized (decisions) {
            decisions.add(decision);
        }
        List<Consumer<Decision>> current = List.copyOf(listeners);
        lastNotification = lastNotification.thenRunAsync(
                () -> current.stream()
                        .filter(listeners::contains)
                        .forEach(listener -> notifyListener(listener, decision)),
                callbackExecutor);
    }

    private static void notifyListener(Consumer<Decision> listener, Decision decision) {
        try {
            listener.accept(decision);
        } catch (RuntimeException | Error thrown) {
            LOG.error("A downing listener failed while handling the decision to down [{}]", decision.victims(), thrown);
        }
    }

    void setActor(ActorRef downingActor) {
        actor = downingActor;
    }

    void setLeaseExpiry(long expiryNanos) {
        leaseExpiryNanos = expiryNanos;
        if (!firstLease.isDone() && mayAct()) {
            firstLease.complete(null);
        }
    }

    void extendRemovedLeaseExpiry(long expiryNanos) {
        if (expiryNanos - removedLeaseExpiryNanos > 0) {
            removedLeaseExpiryNanos = expiryNanos;
        }
    }

    /** Finds the {@link DowningExtension} of an actor system. */
    static final class DowningExtensionId extends AbstractExtensionId<DowningExtension> {
        static final DowningExtensionId INSTANCE = new DowningExtensionId();

        private DowningExtensionId() {}

        @Override
        public DowningExtension createExtension(ExtendedActorSystem system) {
            return new DowningExtension(system);
        }
    }
}
