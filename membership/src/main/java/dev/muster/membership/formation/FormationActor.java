package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.discovery.ContactPointDiscovery;
import dev.muster.membership.discovery.ContactPointSearch;
import dev.muster.membership.downing.DirectConnections;
import dev.muster.membership.exit.NodeFileLocks.ProcessState;
import dev.muster.membership.formation.FormationCodec.Packet;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.ClusterRecordClient;
import dev.muster.membership.resolver.DowningExtension;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.MemberState;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.swim.Status;
import dev.muster.membership.swim.SwimExtension;
import dev.muster.membership.threads.OverloadDetector;
import dev.muster.membership.wire.ControlFrame;
import dev.muster.membership.wire.ControlTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.ClusterDomainEvent;
import org.apache.pekko.cluster.ClusterEvent.ClusterShuttingDown$;
import org.apache.pekko.cluster.ClusterEvent.MemberDowned;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberLeft;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs the {@link FormationProtocol} state machine. This actor looks up contact points, passes the results to the state
 * machine along with SWIM updates and Pekko's cluster events, and executes the outputs.
 */
final class FormationActor extends AbstractBehavior<FormationActor.Command> implements FormationOutput.Handler {
    private static final int LOOKUP_OVERDUE_INTERVALS = 3;
    private static final Duration LEASE_CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final Duration STATUS_LOG_DELAY = Duration.ofSeconds(5);

    sealed interface Command {}

    /** A frame from another node that has not been validated or decoded yet. */
    record FrameReceived(ControlFrame frame) implements Command {}

    record ClusterEventReceived(ClusterDomainEvent event) implements Command {}

    /** SWIM's status or metadata for a node has changed. */
    record PeerUpdated(MemberState update) implements Command {}

    record IsolationChanged(Isolation isolation) implements Command {}

    record EarlierReleaseHeard(NodeId node) implements Command {}

    private record LookupSucceeded(ContactPointDiscovery.LookupResult result) implements Command {}

    private record LookupFailed(String reason) implements Command {}

    private record RecordReceived(ClusterRecordClient.ProbedRecord snapshot) implements Command {}

    private record RecordRequestFailed(String reason) implements Command {}

    private record AdmissionGranted(FormationOutput.Join join) implements Command {}

    private record ClusterChecked(
            FormationOutput.CheckCluster check, @Nullable Throwable failure) implements Command {}

    private record AdmissionDenied(Throwable failure) implements Command {}

    private record PredecessorChecked(NodeId node, boolean hasExited) implements Command {}

    /**
     * The timer keys, which are also the timer messages. {@code TICK} drives the state machine, {@code LEASE} polls the
     * node lease, {@code ASK} starts the next lookup, {@code OVERDUE} reports a slow lookup, and {@code TELL} logs the
     * status text.
     */
    private enum Timer implements Command {
        TICK,
        LEASE,
        ASK,
        OVERDUE,
        TELL
    }

    /**
     * The collaborators of the actor.
     *
     * @param protocol the state machine, which only the actor may use from now on
     * @param discovery the source of contact points; one lookup at a time runs on the blocking executor
     * @param search the addresses at which SWIM searches for nodes; only the actor may use it from now on
     * @param admission returns a stage that completes normally only if this node may join through the given nodes
     * @param status where the actor publishes its progress to other threads
     * @param recordClient access to the cluster record in the store, or null if no record is kept
     */
    record Dependencies(
            NodeId self,
            FormationProtocol protocol,
            FormationSettings settings,
            FormationCodec codec,
            ControlTransport transport,
            SwimExtension swim,
            Cluster cluster,
            DowningExtension downing,
            ContactPointDiscovery discovery,
            ContactPointSearch search,
            Executor blockingExecutor,
            Function<List<NodeId>, CompletionStage<?>> admission,
            FormationStatus status,
            @Nullable ClusterRecordClient recordClient) {}

    private final Dependencies dependencies;
    private final FormationProtocol protocol;
    private final TimerScheduler<Command> timers;
    private final SortedMap<NodeId, AdvertisedState> peers = new TreeMap<>();
    private final Set<NodeId> members = new TreeSet<>();
    private final ContactPointSearch search;
    private FormationOutput.@Nullable Join join;
    private Isolation isolation = Isolation.CONNECTED;
    private ClusterRecord lastRecord = ClusterRecord.NONE;

    private FormationActor(ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies dependencies) {
        super(context);
        context.setLoggerName(FormationActor.class);
        this.dependencies = dependencies;
        this.protocol = dependencies.protocol();
        this.search = dependencies.search();
        this.timers = timers;
        timers.startTimerWithFixedDelay(Timer.LEASE, LEASE_CHECK_INTERVAL);
        startLookup();
        execute(protocol.tick(nowNanos()));
    }

    /** Creates the behavior. The caller must forward Pekko's cluster events and SWIM's updates to it. */
    static Behavior<Command> create(Dependencies dependencies) {
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new FormationActor(context, timers, dependencies)));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(FrameReceived.class, frameReceived -> onFrame(frameReceived.frame()))
                .onMessage(PeerUpdated.class, peerUpdated -> onPeerUpdated(peerUpdated.update()))
                .onMessage(IsolationChanged.class, changed -> {
                    isolation = changed.isolation();
                    return reportPeers();
                })
                .onMessage(
                        EarlierReleaseHeard.class,
                        heard -> execute(protocol.onEarlierReleaseHeard(nowNanos(), heard.node())))
                .onMessage(ClusterEventReceived.class, received -> onClusterEvent(received.event()))
                .onMessage(LookupSucceeded.class, lookupSucceeded -> onLookupSucceeded(lookupSucceeded.result()))
                .onMessage(LookupFailed.class, lookupFailed -> finishLookup(lookupFailed.reason()))
                .onMessage(AdmissionGranted.class, granted -> onAdmissionGranted(granted.join()))
                .onMessage(ClusterChecked.class, this::onClusterChecked)
                .onMessage(AdmissionDenied.class, this::onAdmissionDenied)
                .onMessage(
                        PredecessorChecked.class,
                        checked -> checked.hasExited()
                                ? execute(protocol.onPredecessorExited(nowNanos(), checked.node()))
                                : this)
                .onMessage(RecordReceived.class, recordReceived -> onRecordReceived(recordReceived.snapshot()))
                .onMessage(
                        RecordRequestFailed.class,
                        failed -> execute(protocol.onRecordFailure(nowNanos(), failed.reason())))
                .onMessageEquals(Timer.TICK, () -> execute(protocol.tick(nowNanos())))
                .onMessageEquals(Timer.LEASE, this::onLeaseTimer)
                .onMessageEquals(Timer.ASK, this::startLookup)
                .onMessageEquals(Timer.TELL, this::logStatus)
                .onMessageEquals(Timer.OVERDUE, this::onLookupOverdue)
                .onSignal(PostStop.class, stopped -> onPostStop())
                .build();
    }

    /**
     * Completes the {@code dissolved} stage however the actor stops, so that a caller waiting for the cluster does not
     * hang. After a graceful shutdown, no caller is waiting.
     */
    private Behavior<Command> onPostStop() {
        dependencies.status().markDissolved("stopped looking for a cluster; see the log for the cause");
        return this;
    }

    // Contact point discovery

    private Behavior<Command> startLookup() {
        timers.startSingleTimer(
                Timer.OVERDUE, dependencies.settings().discoveryInterval().multipliedBy(LOOKUP_OVERDUE_INTERVALS));
        getContext()
                .pipeToSelf(
                        dependencies.discovery().lookupAsync(dependencies.blockingExecutor()),
                        (result, failure) -> result != null
                                ? new LookupSucceeded(result)
                                : new LookupFailed(describeFailure(failure)));
        return this;
    }

    private Behavior<Command> onLookupOverdue() {
        boolean isOverloaded = OverloadDetector.of(getContext().getSystem()).isOverloaded(System.nanoTime());
        return reportDiscoveryProblem("the lookup is overdue; "
                + (isOverloaded ? OverloadDetector.EXPLANATION : "the DNS server or file system does not answer"));
    }

    private static String describeFailure(@Nullable Throwable failure) {
        Throwable cause = failure;
        while (cause != null && cause.getCause() != null && !(cause instanceof IOException)) {
            cause = cause.getCause();
        }
        if (cause == null) {
            return "no answer";
        }
        return cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
    }

    private Behavior<Command> onLookupSucceeded(ContactPointDiscovery.LookupResult result) {
        dependencies.status().setContacts(search.onContactsDiscovered(nowNanos(), result.contacts(), peers.keySet()));
        finishLookup(String.join("; ", result.warnings()));
        return execute(protocol.onContactsDiscovered(
                nowNanos(), search.resolveToKnownAddresses(result.contacts(), peers.keySet())));
    }

    /**
     * Schedules the next lookup and reports any problem with this one. After a failed lookup, the previous contact
     * points stay in effect.
     */
    private Behavior<Command> finishLookup(String problem) {
        timers.cancel(Timer.OVERDUE);
        timers.startSingleTimer(Timer.ASK, dependencies.settings().discoveryInterval());
        return reportDiscoveryProblem(problem);
    }

    /**
     * Publishes and logs a discovery problem, unless it is the same as the last one. An empty string means that there
     * is no problem.
     */
    private Behavior<Command> reportDiscoveryProblem(String problem) {
        if (!problem.equals(dependencies.status().discoveryProblem())) {
            dependencies.status().setDiscoveryProblem(problem);
            if (problem.isEmpty()) {
                log().info("Contact point discovery has recovered");
            } else {
                log().warn("Problem with contact point discovery: {}", problem);
            }
        }
        return this;
    }

    // Inputs from other nodes, SWIM and Pekko

    private Behavior<Command> onLeaseTimer() {
        checkClusterRecorded();
        return execute(protocol.onLeaseStatus(nowNanos(), dependencies.downing().mayAct()));
    }

    private void checkClusterRecorded() {
        if (dependencies.downing().hasClusterRecord()) {
            protocol.onClusterRecorded();
        }
    }

    private Behavior<Command> onFrame(ControlFrame frame) {
        checkClusterRecorded();
        dependencies
                .transport()
                .decodeOrDrop(frame, dependencies.codec()::isFromSameCluster, dependencies.codec()::decode)
                .ifPresent(packet -> execute(protocol.receive(nowNanos(), packet.from(), packet.message())));
        return this;
    }

    private Behavior<Command> onPeerUpdated(MemberState update) {
        if (update.node().equals(dependencies.self())) {
            return this;
        }
        peers.remove(update.node());
        if ((update.status() == Status.ALIVE || update.status() == Status.SUSPECT) && !update.isLeaving()) {
            AdvertisedState.parse(update.metadata().bytes())
                    .ifPresent(advertisedState -> peers.put(update.node(), advertisedState));
        }
        return reportPeers();
    }

    /** An isolated node suspects no one, so it would otherwise wait forever for a cluster that has died. */
    private Behavior<Command> reportPeers() {
        dependencies.downing().setLeaselessPeers(AdvertisedState.findLeaseless(peers));
        dependencies.status().setPeers(peers);
        return execute(protocol.onPeersChanged(nowNanos(), isolation == Isolation.ISOLATED ? new TreeMap<>() : peers));
    }

    private Behavior<Command> onClusterEvent(ClusterDomainEvent event) {
        if (event instanceof ClusterShuttingDown$) {
            return execute(protocol.onRemoved(nowNanos()));
        }
        if (event instanceof MemberEvent change) {
            NodeId node = MembershipView.toNodeId(change.member().uniqueAddress());
            if (change instanceof MemberRemoved || change instanceof MemberDowned) {
                members.remove(node);
                return node.equals(dependencies.self()) ? execute(protocol.onRemoved(nowNanos())) : reportMembers();
            }
            if (change instanceof MemberLeft && node.equals(dependencies.self())) {
                protocol.onLeaving();
            }
            members.add(node);
            return reportMembers();
        }
        return this;
    }

    private Behavior<Command> reportMembers() {
        return execute(
                protocol.onMembersChanged(nowNanos(), members.contains(dependencies.self()) ? members : Set.of()));
    }

    // Outputs of the state machine

    private Behavior<Command> execute(List<FormationOutput> outputs) {
        outputs.forEach(output -> output.dispatchTo(this));
        dependencies.status().setAwaitingFirstAnswer(protocol.isAwaitingFirstAnswer());
        long delayNanos = Math.max(1_000_000, protocol.nextTickNanos() - nowNanos());
        timers.startSingleTimer(Timer.TICK, Duration.ofNanos(delayNanos));
        return this;
    }

    @Override
    public void send(FormationOutput.Send output) {
        dependencies
                .transport()
                .send(output.to(), dependencies.codec().encode(new Packet(dependencies.self(), output.message())));
    }

    @Override
    public void formCluster(FormationOutput.Form output) {
        log().info("Forming new cluster [{}]", Long.toHexString(output.clusterId()));
        join = null;
        dependencies.status().markFormed();
        dependencies.cluster().join(dependencies.cluster().selfAddress());
    }

    @Override
    public void joinCluster(FormationOutput.Join output) {
        join = output;
        getContext()
                .pipeToSelf(
                        requestAdmission(output.members()),
                        (admitted, failure) ->
                                failure == null ? new AdmissionGranted(output) : new AdmissionDenied(failure));
    }

    /** Calls the user's admission function. If it throws, only this admission is denied and the actor keeps running. */
    private CompletionStage<?> requestAdmission(List<NodeId> through) {
        try {
            // The extra stage wraps every failure in a CompletionException.
            return dependencies.admission().apply(through).thenRun(() -> {});
        } catch (RuntimeException failure) {
            return CompletableFuture.failedStage(failure);
        }
    }

    private Behavior<Command> onAdmissionGranted(FormationOutput.Join granted) {
        if (granted.equals(join)) {
            List<NodeId> nodes = granted.members();
            log().info(
                            "Joining cluster [{}] through {}",
                            Long.toHexString(granted.clusterId()),
                            nodes.stream().map(NodeId::address).toList());
            dependencies
                    .cluster()
                    .joinSeedNodes(nodes.stream()
                            .map(dependencies.transport()::addressOf)
                            .toList());
        }
        return this;
    }

    private Behavior<Command> onAdmissionDenied(AdmissionDenied denied) {
        if (denied.failure().getCause() instanceof StrangerException found) {
            return execute(protocol.onStrangersFound(nowNanos(), found.strangers()));
        }
        log().warn(
                        "This node does not join the cluster because the admission check failed: {}",
                        describeFailure(denied.failure()));
        return this;
    }

    @Override
    public void checkCluster(FormationOutput.CheckCluster output) {
        getContext()
                .pipeToSelf(
                        requestAdmission(output.members()), (admitted, failure) -> new ClusterChecked(output, failure));
    }

    /** A failed check is repeated, because the other cluster may not have answered, or may change its release. */
    private Behavior<Command> onClusterChecked(ClusterChecked checked) {
        if (checked.failure() == null) {
            protocol.onClusterJoinable(checked.check().clusterId());
        } else {
            checked.check().members().stream()
                    .findFirst()
                    .ifPresent(member -> dependencies
                            .status()
                            .strangerLog()
                            .warnOnce(member.contactPoint(), describeFailure(checked.failure())));
        }
        return execute(protocol.tick(nowNanos()));
    }

    @Override
    public void advertise(FormationOutput.Advertise output) {
        dependencies.status().onStateAdvertised(output.advertisedState());
        if (dependencies.recordClient() != null && output.advertisedState().clusterId() != 0) {
            dependencies
                    .downing()
                    .attachRecordStore(output.advertisedState().clusterId(), dependencies.recordClient(), lastRecord);
        }
        AdvertisedState own = output.advertisedState();
        StrangerLog log = dependencies.status().strangerLog();
        dependencies.swim().setMetadata(own.toBytes(), peer -> {
            Optional<Strangers.Evidence> evidence =
                    AdvertisedState.parse(peer.metadata().bytes()).flatMap(state -> Strangers.recognize(own, state));
            evidence.ifPresent(found -> log.warnOnce(peer.node().contactPoint(), found));
            return evidence.isPresent();
        });
    }

    @Override
    public void dissolve(FormationOutput.Dissolve output) {
        if (dependencies.status().isConfirmed()) {
            log().error("This node {}. Both clusters may have run the same entities", output.reason());
        } else {
            log().warn("This node {}", output.reason());
        }
        dependencies.status().markDissolved(output.reason());
        dependencies.cluster().down(dependencies.cluster().selfAddress());
    }

    @Override
    public void reportStatus(FormationOutput.ReportStatus output) {
        dependencies.status().setStatusText(output.text());
        if (output.text().isEmpty()) {
            timers.cancel(Timer.TELL);
        } else {
            timers.startSingleTimer(Timer.TELL, STATUS_LOG_DELAY);
        }
    }

    /**
     * Logs a status text that has not changed for {@link #STATUS_LOG_DELAY}. A normal start passes through many brief
     * waits that are not worth logging.
     */
    private Behavior<Command> logStatus() {
        log().info("This node {}", dependencies.status().statusText());
        return this;
    }

    /** With direct connections, an address identifies a host, so holding the predecessor's port proves its exit. */
    @Override
    public void checkPredecessor(FormationOutput.CheckPredecessor output) {
        boolean isDirect =
                DirectConnections.areDirect(getContext().getSystem().settings().config());
        getContext()
                .pipeToSelf(
                        CompletableFuture.supplyAsync(
                                () -> dependencies.downing().fileLocks().check(output.node()),
                                dependencies.blockingExecutor()),
                        (state, failure) -> new PredecessorChecked(
                                output.node(),
                                state == ProcessState.EXITED || (isDirect && state == ProcessState.UNKNOWN)));
    }

    @Override
    public void reportExit(FormationOutput.ReportExit output) {
        dependencies.downing().reportProcessExit(output.node());
    }

    // The cluster record in the store

    @Override
    public void readRecord(FormationOutput.ReadRecord output) {
        sendRecordRequest(ClusterRecordClient::read);
    }

    @Override
    public void writeRecord(FormationOutput.WriteRecord output) {
        sendRecordRequest(recordClient -> recordClient.replace(output.next()));
    }

    private void sendRecordRequest(Function<ClusterRecordClient, CompletionStage<ClusterRecord>> request) {
        ClusterRecordClient recordClient = dependencies.recordClient();
        if (recordClient == null) {
            throw new AssertionError("The cluster record was requested, but no store keeps one");
        }
        getContext()
                .pipeToSelf(
                        request.apply(recordClient).thenCompose(recordClient::probeMembers),
                        (snapshot, failure) -> snapshot != null
                                ? new RecordReceived(snapshot)
                                : new RecordRequestFailed(describeFailure(failure)));
    }

    private Behavior<Command> onRecordReceived(ClusterRecordClient.ProbedRecord snapshot) {
        lastRecord = snapshot.record();
        dependencies.status().setRecord(lastRecord);
        search.addRecordedVoters(nowNanos(), lastRecord.voters(), peers.keySet());
        return execute(protocol.onRecordReceived(nowNanos(), snapshot.record(), snapshot.evidence()));
    }

    private Logger log() {
        return OneLineLogger.of(getContext());
    }

    private static long nowNanos() {
        return System.nanoTime();
    }
}
