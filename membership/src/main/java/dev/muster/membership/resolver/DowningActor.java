package dev.muster.membership.resolver;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.nodelease.LeaseCodec;
import dev.muster.membership.nodelease.SuspendDetector;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.ClusterRecordClient;
import dev.muster.membership.record.NoStoreAccessException;
import dev.muster.membership.rules.PlantedFaults;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.swim.SwimExtension;
import dev.muster.membership.swim.SwimOutput;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.OverloadDetector;
import dev.muster.membership.wire.ControlFrame;
import dev.muster.membership.wire.ControlTransport;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.ClusterDomainEvent;
import org.apache.pekko.cluster.ClusterEvent.ClusterShuttingDown$;
import org.apache.pekko.coordination.lease.javadsl.Lease;
import org.apache.pekko.remote.artery.ThisActorSystemQuarantinedEvent;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs {@link DowningStateMachine}. The actor passes it events from Pekko, SWIM and the store, and performs its
 * outputs. It makes no protocol decisions itself.
 *
 * <p>The lease lapses if this actor's thread waits, so that thread only computes and writes datagrams. Everything that
 * may block or start a thread, including logging, goes to the {@link DowningAssistant}.
 */
final class DowningActor extends AbstractBehavior<DowningActor.Command> implements DowningOutput.Handler {
    /** The number of ticks per lease period, which gives five ticks per renewal interval. */
    private static final int TICKS_PER_LEASE = 30;
    /** A challenge must be answered in a fixed time, however long the lease is. */
    private static final Duration MAX_TICK_INTERVAL = Duration.ofSeconds(1);

    private static final String THREAD = "muster-lease";

    private static final Duration MISSING_TABLE_RETRY_DELAY = Duration.ofMinutes(1);

    sealed interface Command extends DeadLetterSuppression {}

    /** A packet whose signature is valid, and that has not been decoded yet. */
    @SuppressWarnings("ArrayRecordComponent") // Packets are never compared.
    record DatagramReceived(byte[] packet) implements Command {}

    /** A packet that has arrived over Artery, and has not been decoded yet. */
    record FrameReceived(ControlFrame frame) implements Command {}

    record ClusterEventReceived(ClusterDomainEvent event) implements Command {}

    record SwimOutputReceived(SwimOutput output) implements Command {}

    /** An input that only has to be passed to the state machine. */
    non-sealed interface Input extends Command {
        List<DowningOutput> applyTo(DowningStateMachine downing, long nowNanos);
    }

    /** Supplies the id of this node's cluster and access to the store that keeps the cluster record. */
    record RecordStoreAttached(long clusterId, ClusterRecordClient recordClient, ClusterRecord knownRecord)
            implements Command {}

    private record StoreReplied(ClusterRecord storedRecord, boolean isOtherClusterActive) implements Command {}

    enum Timer implements Command {
        TICK,
        ACQUIRE,
        ASK_STORE
    }

    /**
     * The actor's dependencies and settings.
     *
     * @param probeExecutor runs the blocking port probes and name lookups
     * @param externalLease the lease for {@code lease-majority}; null for all other strategies
     * @param decisionListener called with each decision before it is carried out, on the assistant's thread
     * @param isDirect whether this node has no proxy or firewall that could refuse a connection on behalf of another
     *     node
     * @param isDryRun whether decisions are only reported, while Pekko's resolver does the downing
     */
    record Setup(
            NodeId self,
            DowningSettings settings,
            LeaseCodec codec,
            ControlTransport transport,
            Cluster cluster,
            SwimExtension swim,
            Executor probeExecutor,
            @Nullable Lease externalLease,
            DowningExtension extension,
            Consumer<Decision> decisionListener,
            boolean isDirect,
            boolean isDryRun) {}

    private final Setup setup;
    private final TimerScheduler<Command> timers;
    private final ClusterViewBuilder viewBuilder;
    private final DowningAssistant assistant;
    private final LeaseTransport transport;
    private final OverloadDetector overload;
    private final MemberExitWatcher exitWatcher;
    private final SuspendDetector suspendDetector = new SuspendDetector(nowNanos(), System.currentTimeMillis());
    private DowningStateMachine downing;
    private @Nullable RecordStoreAttached recordStore;
    private ClusterRecord lastStoredRecord = ClusterRecord.NONE;
    private boolean isShuttingDown;
    private boolean wasUnconfirmed;
    private boolean hasLoggedOtherCluster;

    private DowningActor(ActorContext<Command> context, TimerScheduler<Command> timers, Setup setup) {
        super(context);
        context.setLoggerName(DowningActor.class);
        this.setup = setup;
        this.downing = new DowningStateMachine(setup.self(), setup.settings(), nowNanos(), PlantedFaults.NONE);
        this.timers = timers;
        this.assistant = new DowningAssistant(context);
        this.exitWatcher = new MemberExitWatcher(
                context.getSelf(), assistant, setup.extension().fileLocks(), setup.probeExecutor());
        this.overload = OverloadDetector.of(context.getSystem());
        this.transport = new LeaseTransport(setup.cluster().system(), setup, assistant);
        setup.extension().setAssistant(assistant);
        Thread.currentThread().setName(THREAD);
        this.viewBuilder = new ClusterViewBuilder(setup.cluster().selfDataCenter());
        transport.startReader(
                NodeThreads.of(context.getSystem()),
                context.getSelf(),
                Collections.min(List.of(setup.settings().lease().dividedBy(TICKS_PER_LEASE), MAX_TICK_INTERVAL)));
        ActorRef quarantineAdapter = Adapter.toClassic(context.messageAdapter(
                ThisActorSystemQuarantinedEvent.class, event -> (Input) (machine, nowNanos) ->
                        machine.onQuarantined(nowNanos, MembershipView.toNodeId(event.remoteAddress()))));
        Adapter.toClassic(context.getSystem())
                .eventStream()
                .subscribe(quarantineAdapter, ThisActorSystemQuarantinedEvent.class);
    }

    /** Creates the behavior. The caller must forward Pekko's cluster events and SWIM's outputs to the actor. */
    static Behavior<Command> create(Setup setup) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new DowningActor(context, timers, setup)));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(
                        DatagramReceived.class,
                        received -> onPacket(transport.receiveDatagram(nowNanos(), received.packet())))
                .onMessage(
                        FrameReceived.class,
                        received -> onPacket(transport.receiveFromArtery(nowNanos(), received.frame())))
                .onMessage(ClusterEventReceived.class, received -> onClusterEvent(received.event()))
                .onMessage(SwimOutputReceived.class, received -> onSwimOutput(received.output()))
                .onMessage(Input.class, input -> perform(input.applyTo(downing, nowNanos())))
                .onMessage(RecordStoreAttached.class, this::onRecordStoreAttached)
                .onMessage(StoreReplied.class, reply -> {
                    if (reply.isOtherClusterActive()) {
                        downing.onOtherClusterActive();
                    }
                    return onStoreReply(reply.storedRecord());
                })
                .onMessageEquals(Timer.TICK, this::onTick)
                .onMessageEquals(Timer.ASK_STORE, this::readRecord)
                .onMessageEquals(Timer.ACQUIRE, this::acquireExternalLease)
                .onSignal(PostStop.class, stopped -> onPostStop())
                .build();
    }

    private Behavior<Command> onTick() {
        transport.tick(nowNanos());
        if (setup.settings().isLeaseEnforced() && setup.extension().hasUnleasedActors()) {
            downing.onUnleasedActorsStarted();
        }
        setup.extension().setHasClusterRecord(downing.hasClusterRecord());
        logConfirmationChange();
        if (setup.isDryRun() && downing.hasObsoleteDecision(nowNanos())) {
            downing = downing.createReplacement(nowNanos());
            return perform(downing.onViewChanged(nowNanos(), viewBuilder.build()));
        }
        if (suspendDetector.wasSuspended(nowNanos(), System.currentTimeMillis(), nowNanos())) {
            log(logger -> logger.warn("Dropped this node's lease because the machine was suspended or its wall clock "
                    + "jumped forward; requesting a new lease"));
            return perform(downing.onMachineSuspended(nowNanos()));
        }
        downing.setLeaselessPeers(setup.extension().leaselessPeers());
        downing.setTransportOverloaded(downing.hasVictims() && isOverloaded());
        // Only voters keep liveness connections, and a node becomes a voter without any cluster event.
        exitWatcher.updateLivenessConnections(downing.livenessConnectionTargets());
        return perform(downing.tick(nowNanos()));
    }

    private void logConfirmationChange() {
        long nowNanos = nowNanos();
        if (!downing.hasLease(nowNanos) || wasUnconfirmed != downing.mayHoldLocks(nowNanos)) {
            return;
        }
        wasUnconfirmed = !wasUnconfirmed;
        if (wasUnconfirmed) {
            log(logger -> logger.warn(
                    "Locks and leaders on this node are suspended until a member can read the cluster record. {}.",
                    isOverloaded()
                            ? "The likely cause is that " + OverloadDetector.EXPLANATION
                            : "Check that the store is reachable"));
        } else {
            log(logger -> logger.info("The cluster record is confirmed, so locks and leaders resume"));
        }
    }

    private Behavior<Command> onPacket(Optional<LeaseCodec.Packet> received) {
        received.ifPresent(packet -> perform(downing.receive(nowNanos(), packet.from(), packet.message())));
        return this;
    }

    /**
     * Ignores events once this node is shutting down, because Pekko then reports every member as removed even though
     * the others are still running. Also skips those that change nothing, because lease renewals wait behind them.
     */
    private Behavior<Command> onClusterEvent(ClusterDomainEvent event) {
        isShuttingDown = isShuttingDown || event instanceof ClusterShuttingDown$;
        if (isShuttingDown || !viewBuilder.apply(event)) {
            return this;
        }
        Picture picture = viewBuilder.build();
        Set<NodeId> members =
                picture.census().voters().stream().map(Voter::node).collect(Collectors.toSet());
        transport.setMembers(members);
        perform(downing.onViewChanged(nowNanos(), picture));
        exitWatcher.onMembersChanged(members);
        exitWatcher.updateLivenessConnections(downing.livenessConnectionTargets());
        return this;
    }

    private Behavior<Command> onSwimOutput(SwimOutput output) {
        return viewBuilder.apply(output) ? perform(downing.onViewChanged(nowNanos(), viewBuilder.build())) : this;
    }

    /**
     * Stops the node, unless its cluster extension has already terminated. Without this actor, nothing would renew the
     * lease or shut down a node that has none.
     */
    private Behavior<Command> onPostStop() {
        transport.close();
        setup.extension().setLeaseExpiry(nowNanos());
        setup.extension().setLockExpiry(nowNanos());
        if (!setup.cluster().isTerminated()) {
            SwimExtension.stopNode(setup.cluster());
        }
        return this;
    }

    private Behavior<Command> perform(List<DowningOutput> outputs) {
        setup.extension().setLockExpiry(downing.lockExpiryNanos());
        outputs.forEach(output -> output.dispatchTo(this));
        return this;
    }

    @Override
    public void onSend(DowningOutput.Send output) {
        transport.send(nowNanos(), output.to(), output.message());
    }

    @Override
    public void onProbePort(DowningOutput.ProbePort output) {
        NodeId node = output.node();
        boolean isDirect = setup.isDirect() && !viewBuilder.isBehindProxy(node);
        exitWatcher.startProbe(node, isDirect);
    }

    @Override
    public void onLeaseExpiryChanged(DowningOutput.LeaseExpiryChanged output) {
        setup.extension().setLeaseExpiry(output.expiryNanos());
    }

    @Override
    public void onLeaseAcquired(DowningOutput.LeaseAcquired output) {
        log(logger -> logger.info("This node acquired a lease and can serve requests"));
    }

    @Override
    public void onLeaseLost(DowningOutput.LeaseLost output) {
        if (isOverloaded()) {
            log(logger -> logger.warn(
                    "This node lost its lease and has stopped serving. The likely cause is that {}.",
                    OverloadDetector.EXPLANATION));
            return;
        }
        if (output.missingGrantors().isEmpty()) {
            log(logger -> logger.warn(
                    "This node lost its lease and has stopped serving until the cluster record in the store is "
                            + "confirmed. Check that the store is reachable, and whether this node was paused."));
            return;
        }
        log(logger -> logger.warn(
                "This node lost its lease and has stopped serving because the members {} did not "
                        + "grant a renewal in time. Check those members for overload, the network, and whether this node was paused.",
                output.missingGrantors()));
    }

    @Override
    public void onRemovedUnfenced(DowningOutput.RemovedUnfenced output) {
        if (setup.isDryRun()) {
            return;
        }
        log(logger -> logger.warn(
                "[{}] was removed while it may still hold a lease; delaying its replacement by [{}] ms",
                output.node(),
                Duration.ofNanos(output.expiryNanos() - nowNanos()).toMillis()));
        setup.extension().extendRemovedLeaseExpiry(output.expiryNanos());
    }

    @Override
    public void onFenced(DowningOutput.Fenced output) {
        if (!setup.isDryRun()) {
            assistant.execute(() -> setup.swim().markDowned(output.node()));
        }
    }

    @Override
    public void onDown(DowningOutput.Down output) {
        assistant.execute(() -> down(output.decision()));
    }

    private void down(Decision decision) {
        setup.decisionListener().accept(decision);
        if (!setup.isDryRun()) {
            decision.victims()
                    .forEach(victim -> setup.cluster().down(setup.transport().addressOf(victim)));
        }
    }

    @Override
    public void onAcquireExternalLease(DowningOutput.AcquireExternalLease output) {
        timers.startSingleTimer(Timer.ACQUIRE, output.delay());
    }

    private Behavior<Command> acquireExternalLease() {
        pipeToSelf(requireExternalLease()::acquire, (isHeld, failure) -> {
            boolean isAcquired = failure == null && Boolean.TRUE.equals(isHeld);
            Input result = isAcquired
                    ? DowningStateMachine::onExternalLeaseAcquired
                    : DowningStateMachine::onExternalLeaseDenied;
            return result;
        });
        return this;
    }

    @Override
    public void onReleaseExternalLease(DowningOutput.ReleaseExternalLease output) {
        assistant.execute(this::releaseExternalLease);
    }

    private void releaseExternalLease() {
        CompletionStage<Boolean> released = requireExternalLease().release();
        released.whenComplete((isReleased, failure) -> {
            if (failure != null || !Boolean.TRUE.equals(isReleased)) {
                OneLineLogger.of(DowningActor.class)
                        .warn("Failed to release the external lease of muster.downing.lease-majority", failure);
            }
        });
    }

    private Lease requireExternalLease() {
        Lease lease = setup.externalLease();
        if (lease == null) {
            throw new AssertionError("no external lease is configured for strategy "
                    + setup.settings().strategy());
        }
        return lease;
    }

    // ---- Cluster record

    private Behavior<Command> onRecordStoreAttached(RecordStoreAttached next) {
        boolean isFirstAttachment = recordStore == null;
        recordStore = next;
        if (isFirstAttachment && next.knownRecord().clusterId() == next.clusterId()) {
            // The founder of a cluster is in the record from the start, so no read is needed.
            return onStoreReply(next.knownRecord());
        } else if (isFirstAttachment) {
            pipeStoreReply(ClusterRecordClient::read);
        }
        return this;
    }

    private void pipeStoreReply(Function<ClusterRecordClient, CompletionStage<ClusterRecord>> request) {
        RecordStoreAttached store = requireRecordStore();
        Supplier<CompletionStage<StoreReplied>> checked = () -> request.apply(store.recordClient())
                .thenCompose(stored -> stored.clusterId() == store.clusterId()
                                || stored.voters().isEmpty()
                        ? CompletableFuture.completedStage(new StoreReplied(stored, false))
                        : store.recordClient()
                                .probeMembers(stored)
                                .thenApply(probed -> new StoreReplied(
                                        stored, probed.evidence().showsLife())));
        pipeToSelf(checked, (reply, failure) -> reply != null ? reply : classifyFailure(failure));
    }

    /** Starts a request on the assistant, and sends this actor its outcome. */
    private <T> void pipeToSelf(Supplier<CompletionStage<T>> request, BiFunction<T, Throwable, Command> toCommand) {
        org.apache.pekko.actor.typed.ActorRef<Command> self = getContext().getSelf();
        assistant.execute(
                () -> request.get().whenComplete((result, failure) -> self.tell(toCommand.apply(result, failure))));
    }

    private static Input classifyFailure(Throwable failure) {
        boolean hasNoAccess =
                failure instanceof NoStoreAccessException || failure.getCause() instanceof NoStoreAccessException;
        return hasNoAccess ? DowningStateMachine::onNoStoreAccess : DowningStateMachine::onStoreFailure;
    }

    private Behavior<Command> onStoreReply(ClusterRecord storedRecord) {
        // The store has no table for the record. Check again until it has been created.
        if (storedRecord.equals(ClusterRecord.UNKEPT)) {
            timers.startSingleTimer(Timer.ASK_STORE, MISSING_TABLE_RETRY_DELAY);
            return this;
        }
        if (storedRecord.revision() < lastStoredRecord.revision()) {
            log(logger -> logger.warn("The store returned an older cluster record than before, probably "
                    + "because it was restored from a backup. Restart all nodes; until then, "
                    + "joining nodes cannot obtain a lease."));
        }
        lastStoredRecord = storedRecord;
        perform(downing.onStoreReply(nowNanos(), storedRecord));
        if (downing.isBlockedByOtherCluster() && !hasLoggedOtherCluster) {
            hasLoggedOtherCluster = true;
            log(logger -> logger.warn(
                    "This node cannot serve while the store records another cluster, at {}. That cluster is "
                            + "replaced if it is dead. To join it instead, list its hosts in muster.seeds.",
                    storedRecord.voters()));
        }
        return this;
    }

    private Behavior<Command> readRecord() {
        pipeStoreReply(ClusterRecordClient::read);
        return this;
    }

    @Override
    public void onReadRecord(DowningOutput.ReadRecord output) {
        readRecord();
    }

    @Override
    public void onWriteRecord(DowningOutput.WriteRecord output) {
        ClusterRecord next = output.next();
        long clusterId = next.clusterId() == 0 ? requireRecordStore().clusterId() : next.clusterId();
        pipeStoreReply(client -> client.replace(next.withClusterId(clusterId)));
    }

    private RecordStoreAttached requireRecordStore() {
        if (recordStore == null) {
            throw new AssertionError("no store is attached for the cluster record");
        }
        return recordStore;
    }

    private boolean isOverloaded() {
        return overload.isOverloaded(nowNanos());
    }

    private void log(Consumer<Logger> statement) {
        assistant.runWithContext(context -> statement.accept(OneLineLogger.of(context)));
    }

    private static long nowNanos() {
        return System.nanoTime();
    }
}
