package dev.muster.membership.resolver;

import com.typesafe.config.Config;
import dev.muster.membership.NodeId;
import dev.muster.membership.Subscription;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DecisionHistory;
import dev.muster.membership.downing.ShardRegions;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.exit.NodeFileLocks;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.ClusterRecordClient;
import dev.muster.membership.threads.ApplicationCode;
import dev.muster.membership.threads.ListenerQueue;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/**
 * Exposes the lease state and the downing decisions of one actor system to other components, and forwards their reports
 * to {@link DowningActor}. Thread safe: only that actor writes the state, and any thread may read it.
 */
public final class DowningExtension implements Extension {
    private static final PerSystemExtensionId<DowningExtension> ID = new PerSystemExtensionId<>(DowningExtension::new);

    private final NodeThreads threads;
    /** Runs callbacks, which may block, so that they cannot delay the lease renewals of {@link DowningActor}. */
    private final Executor callbackExecutor;

    private final NodeFileLocks fileLocks;
    private final ShardRegions regions;
    private final boolean isLeaseRequired;
    private volatile long leaseExpiryNanos = System.nanoTime();
    private volatile long removedLeaseExpiryNanos = leaseExpiryNanos;
    private volatile long lockExpiryNanos = leaseExpiryNanos;
    private volatile boolean hasUnleasedActors;
    private volatile boolean hasClusterRecord;
    private volatile Set<NodeId> leaselessPeers = Set.of();
    private final CompletableFuture<Void> firstLease = new CompletableFuture<>();
    private final DecisionHistory decisions = new DecisionHistory();
    private final List<ListenerQueue<Decision>> listeners = new CopyOnWriteArrayList<>();
    private final ApplicationCode applicationCode;

    private volatile @Nullable ActorRef actor;
    private volatile Executor assistant = Runnable::run;

    DowningExtension(ExtendedActorSystem system) {
        this.threads = NodeThreads.of(system);
        this.applicationCode = ApplicationCode.of(system);
        this.callbackExecutor = applicationCode.newExecutor("muster-lease-callback", "A callback on the node lease");
        Config config = system.settings().config();
        this.fileLocks = NodeFileLocks.of(config);
        this.regions = ShardRegions.of(system);
        this.isLeaseRequired =
                ResolverProvider.isConfiguredProvider(config) && !config.getBoolean(DowningConfig.DRY_RUN_KEY);
        if (!isLeaseRequired) {
            firstLease.complete(null);
        }
    }

    public static DowningExtension get(ActorSystem system) {
        return ID.get(system);
    }

    /** Returns whether this node needs a lease to act. It does not in a dry run or with another downing provider. */
    public boolean isLeaseRequired() {
        return isLeaseRequired;
    }

    /** Returns whether this node holds a valid lease or needs none. */
    public boolean mayAct() {
        return !isLeaseRequired || leaseExpiryNanos - System.nanoTime() > 0;
    }

    /** Returns whether this node may act and no other cluster can have replaced its own. */
    public boolean mayHoldLocks() {
        return !isLeaseRequired || lockExpiryNanos - System.nanoTime() > 0;
    }

    public boolean hasClusterRecord() {
        return hasClusterRecord;
    }

    /** Replaces the set of other nodes that advertise that they have no lease. */
    public void setLeaselessPeers(Set<NodeId> peers) {
        leaselessPeers = peers;
    }

    Set<NodeId> leaselessPeers() {
        return leaselessPeers;
    }

    void setHasClusterRecord(boolean hasRecord) {
        hasClusterRecord = hasRecord;
    }

    public NodeFileLocks fileLocks() {
        return fileLocks;
    }

    /** Returns how long this node may continue to act, which is practically unlimited if it needs no lease. */
    public Duration remainingLeaseTime() {
        return isLeaseRequired
                ? Duration.ofNanos(Math.max(0, leaseExpiryNanos - System.nanoTime()))
                : Duration.ofNanos(Long.MAX_VALUE);
    }

    /**
     * Returns a stage that completes when this node first obtains a lease. Each caller's stage completes in a separate
     * task, so one caller's callbacks cannot delay another's.
     */
    public CompletionStage<Void> whenFirstLeaseGranted() {
        return firstLease.isDone()
                ? firstLease.minimalCompletionStage()
                : firstLease.thenRunAsync(() -> {}, callbackExecutor);
    }

    /** Returns a stage that completes when no member removed so far can still hold a lease. */
    public CompletionStage<Void> whenRemovedMembersFenced() {
        long remainingNanos = removedLeaseExpiryNanos - System.nanoTime();
        return remainingNanos <= 0
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.runAsync(
                        () -> {}, threads.delayed(Duration.ofNanos(remainingNanos), callbackExecutor));
    }

    /**
     * Reports, on behalf of a supervisor, that the process of {@code node} has exited. Has no effect if Muster is not
     * the downing provider.
     */
    public void reportProcessExit(NodeId node) {
        tell((DowningActor.Input) (downing, nowNanos) -> downing.onProcessExitReported(nowNanos, node));
    }

    /**
     * Lets a node with {@link Standing#STARTING_ROLE} become a voter and obtain a lease. Call this after the node has
     * joined. Has no effect if Muster is not the downing provider.
     */
    public void reportStartFinished() {
        tell((DowningActor.Input) DowningStateMachine::onStartFinished);
    }

    /**
     * Supplies the id of this node's cluster, the client for its cluster record, and the last record that the caller
     * has seen.
     */
    public void attachRecordStore(long clusterId, ClusterRecordClient recordClient, ClusterRecord knownRecord) {
        tell(new DowningActor.RecordStoreAttached(clusterId, recordClient, knownRecord));
    }

    private void tell(DowningActor.Command command) {
        ActorRef current = actor;
        if (current != null) {
            current.tell(command, ActorRef.noSender());
        }
    }

    /** Returns this node's most recent decisions, oldest first. */
    public List<Decision> decisions() {
        return decisions.decisions();
    }

    /** Registers {@code listener} for all future decisions. It is called in order, on a thread that it may block. */
    public Subscription addDecisionListener(Consumer<Decision> listener) {
        ListenerQueue<Decision> queue =
                applicationCode.newListenerQueue("A downing listener", listener, ListenerQueue::newerHalf);
        listeners.add(queue);
        return () -> {
            queue.close();
            listeners.remove(queue);
        };
    }

    /** Stores the decision and notifies the listeners asynchronously. */
    void publishDecision(Decision decision) {
        decisions.add(decision);
        listeners.forEach(queue -> queue.add(decision));
    }

    void setActor(ActorRef downingActor) {
        actor = downingActor;
    }

    void setAssistant(Executor downingAssistant) {
        assistant = downingAssistant;
    }

    void noteUnleasedActors() {
        hasUnleasedActors = true;
    }

    boolean hasUnleasedActors() {
        return hasUnleasedActors || regions.hasUnleasedRegion();
    }

    void setLockExpiry(long expiryNanos) {
        lockExpiryNanos = expiryNanos;
    }

    void setLeaseExpiry(long expiryNanos) {
        leaseExpiryNanos = expiryNanos;
        if (!firstLease.isDone() && mayAct()) {
            assistant.execute(() -> firstLease.complete(null)); // Its callbacks may start threads.
        }
    }

    void extendRemovedLeaseExpiry(long expiryNanos) {
        if (expiryNanos - removedLeaseExpiryNanos > 0) {
            removedLeaseExpiryNanos = expiryNanos;
        }
    }
}
