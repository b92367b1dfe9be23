package dev.muster.membership.swim;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.MembershipHealth;
import dev.muster.membership.NodeId;
import dev.muster.membership.PeerHealth;
import dev.muster.membership.legacy.SwimFrameHeader;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.swim.MemberState.Metadata;
import dev.muster.membership.swim.SwimOutput.Link;
import dev.muster.membership.wire.ControlFrame;
import dev.muster.membership.wire.ControlTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.ClusterEvent.ClusterDomainEvent;
import org.apache.pekko.cluster.ClusterEvent.ClusterShuttingDown$;
import org.apache.pekko.cluster.ClusterEvent.MemberDowned;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberLeft;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.slf4j.event.Level;

/**
 * Runs the {@link Swim} state machine. It turns frames, timer ticks and Pekko cluster events into inputs, and turns the
 * outputs into frames, listener calls and updates of the {@link SwimView}. It makes no protocol decisions.
 */
final class SwimActor extends AbstractBehavior<SwimActor.Command> implements SwimOutput.Handler {
    /**
     * Each member adds this much to the time between two health snapshots, so that publishing takes the same share of
     * CPU time at any cluster size.
     */
    private static final long PUBLISH_DELAY_NANOS_PER_NODE = 1_000_000;
    /**
     * The time by which a tick is delayed after a stall, so that Artery can deliver the frames that arrived during the
     * stall.
     */
    private static final Duration DRAIN_DELAY = Duration.ofMillis(25);

    sealed interface Command extends DeadLetterSuppression {}

    /** A frame from another node, not yet decoded. */
    record FrameReceived(ControlFrame frame) implements Command {}

    record SetContactPoints(List<ContactPoint> contacts) implements Command {}

    /** Replaces the local node's metadata. The version is ignored, because the state machine assigns it. */
    record SetMetadata(Metadata metadata, Predicate<MemberState> isStranger) implements Command {}

    /** Adds a listener and replays the current state to it. Instances are compared by identity. */
    static final class AddListener implements Command {
        private final Consumer<SwimOutput> listener;

        AddListener(Consumer<SwimOutput> listener) {
            this.listener = listener;
        }
    }

    /** Removes the listener that {@code registration} added. */
    record RemoveListener(AddListener registration) implements Command {}

    record ClusterEventReceived(ClusterDomainEvent event) implements Command {}

    private enum Tick implements Command {
        DUE,
        DRAINED
    }

    /**
     * The actor's dependencies.
     *
     * @param swim the state machine, which only the actor may use from now on
     * @param probeIntervalNanos the protocol period
     * @param clockNanos a monotonic clock
     * @param stopNode shuts this node down gracefully, unless it is already shutting down
     */
    record Setup(
            Swim swim,
            long probeIntervalNanos,
            PacketCodec codec,
            ControlTransport transport,
            SwimView view,
            LongSupplier clockNanos,
            Runnable stopNode) {}

    private final Setup setup;
    private final Swim swim;
    private final TimerScheduler<Command> timers;
    private final TickSchedule schedule;
    private final Set<AddListener> listeners = new LinkedHashSet<>();
    private final SortedMap<NodeId, Link> downLinks = new TreeMap<>();
    private final Set<NodeId> otherClusterMembers = new HashSet<>();
    private Isolation isolation = Isolation.CONNECTED;
    private boolean isClusterMember;
    private boolean isShuttingDown;
    private boolean isNodeStopHandled;
    private boolean hasUnpublishedChanges = true;
    private long lastPublishNanos;
    private long lateTicks;

    private SwimActor(ActorContext<Command> context, TimerScheduler<Command> timers, Setup setup) {
        super(context);
        context.setLoggerName(SwimActor.class);
        this.setup = setup;
        this.swim = setup.swim();
        this.timers = timers;
        this.schedule = new TickSchedule(setup.probeIntervalNanos() / 4);
        this.lastPublishNanos = nowNanos();
        scheduleNextTick();
    }

    /**
     * Creates the behavior. The caller must subscribe it to cluster events, wrapped in {@link ClusterEventReceived}.
     */
    static Behavior<Command> create(Setup setup) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new SwimActor(context, timers, setup)));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(FrameReceived.class, received -> onFrame(received.frame()))
                .onMessageEquals(Tick.DUE, this::onTick)
                .onMessageEquals(Tick.DRAINED, this::onTickAfterStall)
                .onMessage(ClusterEventReceived.class, received -> onClusterEvent(received.event()))
                .onMessage(
                        SetContactPoints.class,
                        command -> performOutputs(swim.setContactPoints(nowNanos(), command.contacts())))
                .onMessage(SetMetadata.class, this::onSetMetadata)
                .onMessage(AddListener.class, this::addListener)
                .onMessage(RemoveListener.class, command -> removeListener(command.registration()))
                .onSignal(PostStop.class, stopped -> onPostStop())
                .build();
    }

    private Behavior<Command> onFrame(ControlFrame frame) {
        if (frame.dropReason().isEmpty() && setup.codec().isFromSameCluster(frame.bytes())) {
            SwimFrameHeader.findSender(frame.bytes()).ifPresent(setup.view().earlierReleaseListener);
        }
        setup.transport()
                .decodeOrDrop(frame, setup.codec()::isFromSameCluster, setup.codec()::decode)
                .ifPresent(packet -> {
                    long nowNanos = nowNanos();
                    setup.view().probeLog.onReceived(nowNanos, packet.from(), packet.message());
                    performOutputs(swim.receive(nowNanos, packet));
                });
        return this;
    }

    private Behavior<Command> onSetMetadata(SetMetadata command) {
        performOutputs(swim.ignoreStrangers(nowNanos(), command.isStranger()));
        return performOutputs(swim.setMetadata(nowNanos(), command.metadata().bytes()));
    }

    private Behavior<Command> onTick() {
        if (schedule.recordFiredAndCheckOnTime(nowNanos())) {
            return performOutputs(swim.tick(nowNanos()));
        }
        lateTicks++;
        timers.startSingleTimer(Tick.DRAINED, DRAIN_DELAY);
        return this;
    }

    private Behavior<Command> onTickAfterStall() {
        schedule.onDrained();
        return performOutputs(swim.tick(nowNanos()));
    }

    private Behavior<Command> onClusterEvent(ClusterDomainEvent event) {
        if (event instanceof ClusterShuttingDown$) {
            isShuttingDown = true;
            // Announce the departure, or peers would keep probing this node.
            return isClusterMember ? this : performOutputs(swim.remove(nowNanos(), swim.self()));
        } else if (event instanceof MemberEvent change) {
            NodeId node = MembershipView.toNodeId(change.member().uniqueAddress());
            return node.equals(swim.self()) ? onSelfMemberEvent(change) : onOtherMemberEvent(change, node);
        }
        return this;
    }

    private Behavior<Command> onSelfMemberEvent(MemberEvent change) {
        isClusterMember = true;
        if (change instanceof MemberRemoved) {
            isNodeStopHandled = true;
            performOutputs(swim.remove(nowNanos(), swim.self()));
            return Behaviors.stopped();
        }
        return change instanceof MemberLeft ? performOutputs(swim.leave(nowNanos())) : this;
    }

    /**
     * Handles a cluster event about another member.
     *
     * <p>While this node shuts down, Pekko reports every member as removed, so those events are not passed to SWIM.
     * SWIM may also receive a removal by gossip before the local Pekko cluster does. A downed member must stay
     * unavailable until then, so its entry in the view is cleared only here.
     */
    private Behavior<Command> onOtherMemberEvent(MemberEvent change, NodeId node) {
        if (change instanceof MemberRemoved) {
            setup.view().unmarkDowned(node);
            otherClusterMembers.remove(node);
            return isShuttingDown ? this : performOutputs(swim.remove(nowNanos(), node));
        }
        otherClusterMembers.add(node);
        return change instanceof MemberDowned ? this : performOutputs(swim.addClusterMember(nowNanos(), node));
    }

    private Behavior<Command> performOutputs(List<SwimOutput> outputs) {
        outputs.forEach(output -> output.dispatchTo(this));
        updateIsolation();
        scheduleNextTick();
        publishIfDue();
        return this;
    }

    private void scheduleNextTick() {
        long nowNanos = nowNanos();
        if (schedule.rescheduleIfEarlier(swim.nextTickNanos(), nowNanos)) {
            timers.startSingleTimer(Tick.DUE, Duration.ofNanos(schedule.delayNanos(nowNanos)));
        }
    }

    @Override
    public void onSend(SwimOutput.Send output) {
        setup.transport()
                .send(
                        output.to(),
                        setup.codec().encode(output.packet()),
                        !setup.view().isHealthy(output.to()));
        setup.view().probeLog.onSent(nowNanos(), output.to(), output.packet().message());
    }

    @Override
    public void onMemberChanged(SwimOutput.MemberChanged output) {
        MemberState after = output.after();
        ContactPoint address = after.node().contactPoint();
        setup.view().updateMember(address, swim.findNodeAt(address).flatMap(swim::find));
        if (after.status().isFinal()) {
            downLinks.remove(after.node());
        }
        boolean isStatusChange = !output.before().map(MemberState::status).equals(Optional.of(after.status()));
        if (isStatusChange) {
            boolean isReachabilityChange = after.status() == Status.UNREACHABLE
                    || output.before().map(MemberState::status).equals(Optional.of(Status.UNREACHABLE));
            OneLineLogger.of(getContext())
                    .atLevel(isReachabilityChange ? Level.INFO : Level.DEBUG)
                    .log("[{}] is [{}] at incarnation [{}]", after.node(), after.status(), after.incarnation());
        }
        notifyListeners(output);
    }

    @Override
    public void onLinkChanged(SwimOutput.LinkChanged output) {
        setup.view().updateLink(output.peer(), output.link());
        if (output.link() == Link.DOWN) {
            downLinks.put(output.peer(), Link.DOWN);
        } else {
            downLinks.remove(output.peer());
        }
        OneLineLogger.of(getContext()).info("The direct link to [{}] is [{}]", output.peer(), output.link());
        notifyListeners(output);
    }

    @Override
    public void onIsolationChanged(SwimOutput.IsolationChanged output) {
        // Handled by updateIsolation, which runs after every input.
    }

    /**
     * Publishes changes of the isolation state. The only member of a cluster is never isolated, even if SWIM has seen
     * other nodes, such as one that was rejected when joining and has since stopped.
     */
    private void updateIsolation() {
        Isolation next = isClusterMember && otherClusterMembers.isEmpty() ? Isolation.CONNECTED : swim.isolation();
        if (next != isolation) {
            isolation = next;
            setup.view().updateIsolation(isolation);
            OneLineLogger.of(getContext())
                    .info("Connectivity of this node to the other members changed to [{}]", isolation);
            notifyListeners(new SwimOutput.IsolationChanged(isolation));
        }
    }

    @Override
    public void onExpelled(SwimOutput.Expelled output) {
        if (!isNodeStopHandled) {
            isNodeStopHandled = true;
            OneLineLogger.of(getContext())
                    .warn(
                            "Stopping this node because other members report its status as [{}]. "
                                    + "Restart it to rejoin the cluster.",
                            output.memberState().status());
            notifyListeners(output);
            setup.stopNode().run();
        }
    }

    private void notifyListeners(SwimOutput output) {
        hasUnpublishedChanges = true;
        List.copyOf(listeners).forEach(registration -> notifyListener(registration, output));
    }

    private Behavior<Command> addListener(AddListener registration) {
        listeners.add(registration);
        swim.memberStates()
                .forEach(memberState ->
                        notifyListener(registration, new SwimOutput.MemberChanged(Optional.empty(), memberState)));
        downLinks.forEach((peer, link) -> notifyListener(registration, new SwimOutput.LinkChanged(peer, link)));
        if (isolation == Isolation.ISOLATED) {
            notifyListener(registration, new SwimOutput.IsolationChanged(isolation));
        }
        return this;
    }

    private Behavior<Command> removeListener(AddListener registration) {
        listeners.remove(registration);
        return this;
    }

    private void notifyListener(AddListener registration, SwimOutput output) {
        try {
            registration.listener.accept(output);
        } catch (RuntimeException thrown) {
            OneLineLogger.of(getContext())
                    .error("A SWIM listener threw an exception while handling [{}]", output, thrown);
        }
    }

    private void publishIfDue() {
        long waitNanos = (hasUnpublishedChanges ? 0 : setup.probeIntervalNanos())
                + setup.view().peerStates().size() * PUBLISH_DELAY_NANOS_PER_NODE;
        if (nowNanos() - lastPublishNanos >= waitNanos) {
            lastPublishNanos = nowNanos();
            hasUnpublishedChanges = false;
            setup.view().suspicionThreshold = swim.suspicionThreshold();
            setup.view().publish(buildMembershipHealth(), collectCounters());
        }
    }

    private MembershipHealth buildMembershipHealth() {
        List<PeerHealth> peers = new ArrayList<>();
        for (MemberState memberState : swim.memberStates()) {
            if (!memberState.node().equals(swim.self())) {
                SwimView.toLiveness(memberState.status())
                        .ifPresent(liveness -> peers.add(buildPeerHealth(memberState, liveness)));
            }
        }
        return new MembershipHealth(swim.localHealth(), isolation == Isolation.ISOLATED, peers);
    }

    private PeerHealth buildPeerHealth(MemberState memberState, PeerHealth.Liveness liveness) {
        return new PeerHealth(
                memberState.node(),
                liveness,
                memberState.incarnation(),
                swim.suspicionLevel(nowNanos(), memberState.node()),
                swim.roundTripP99(memberState.node()).orElse(null),
                downLinks.containsKey(memberState.node()) ? PeerHealth.Link.DOWN : PeerHealth.Link.UP);
    }

    private SortedMap<String, Long> collectCounters() {
        SortedMap<String, Long> counts = new TreeMap<>();
        for (SwimCounter counter : SwimCounter.values()) {
            counts.put(counter.name().toLowerCase(Locale.ROOT).replace('_', '-'), swim.count(counter));
        }
        counts.put("ticks-late", lateTicks);
        return Collections.unmodifiableSortedMap(counts);
    }

    /**
     * Stops the node if the actor stopped unexpectedly, because a node without failure detection cannot answer probes
     * and must not stay in the cluster.
     */
    private Behavior<Command> onPostStop() {
        setup.view().publish(MembershipHealth.UNKNOWN, collectCounters());
        setup.view().clear();
        if (!isNodeStopHandled) {
            isNodeStopHandled = true;
            setup.stopNode().run();
        }
        return this;
    }

    private long nowNanos() {
        return setup.clockNanos().getAsLong();
    }
}
