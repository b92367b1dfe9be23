package dev.muster.membership.swim;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.MembershipHealth;
import dev.muster.membership.NodeId;
import dev.muster.membership.PeerHealth;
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
 * Drives {@link Swim}: turns frames, ticks and the cluster's events into its inputs, and its outputs into frames, events and
 * the {@link SwimView}. Decides nothing.
 */
final class SwimActor extends AbstractBehavior<SwimActor.Command> implements SwimOutput.Handler {
    /** In clusters of any size, what is published costs the same: it becomes rarer by this for each node. */
    private static final long PUBLISH_DELAY_NANOS_PER_NODE = 1_000_000;
    /** How long after a stall the streams have to hand over what came meanwhile. */
    private static final Duration DRAIN_DELAY = Duration.ofMillis(25);

    /** What the actor is told. */
    sealed interface Command extends DeadLetterSuppression {}

    /** A frame that arrived, not yet looked at. */
    record FrameReceived(ControlFrame frame) implements Command {}

    /** Replaces the contact points. */
    record SetContactPoints(List<ContactPoint> contacts) implements Command {
        SetContactPoints {
            contacts = List.copyOf(contacts);
        }
    }

    /** What this node says of itself from now on; the version is SWIM's business. */
    record SetMetadata(Metadata metadata) implements Command {}

    /** Adds a listener; it is told the present first. Identity counts. */
    static final class AddListener implements Command {
        private final Consumer<SwimOutput> listener;

        AddListener(Consumer<SwimOutput> listener) {
            this.listener = listener;
        }
    }

    /** Removes what {@code registration} added. */
    record RemoveListener(AddListener registration) implements Command {}

    /** An event of Pekko's cluster. */
    record ClusterEventReceived(ClusterDomainEvent event) implements Command {}

    private enum Tick implements Command {
        DUE,
        DRAINED
    }

    /**
     * What the actor works with.
     *
     * @param swim the machine, from now on the actor's own
     * @param probeIntervalNanos its protocol period
     * @param clockNanos a monotonic clock
     * @param stopNode ends this node in good order, unless that is under way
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

    /** An actor that runs {@code setup}; it is to be told the cluster's events as {@link ClusterEventReceived}. */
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
                .onMessage(
                        SetMetadata.class,
                        command -> performOutputs(
                                swim.setMetadata(nowNanos(), command.metadata().bytes())))
                .onMessage(AddListener.class, this::addListener)
                .onMessage(RemoveListener.class, command -> removeListener(command.registration()))
                .onSignal(PostStop.class, stopped -> onPostStop())
                .build();
    }

    private Behavior<Command> onFrame(ControlFrame frame) {
        setup.transport()
                .decodeOrDrop(frame, setup.codec()::isFromSameCluster, setup.codec()::decode)
                .ifPresent(packet -> performOutputs(swim.receive(nowNanos(), packet)));
        return this;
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
            return isClusterMember
                    ? this
                    : performOutputs(swim.remove(nowNanos(), swim.self())); // or the others would look for it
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
     * When this node shuts down, Pekko reports every member as removed; that is not so. Others may know of a removal earlier, and SWIM
     * from them; until this node's cluster does, a member that was cleared stays unavailable.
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
        setup.transport().send(output.to(), setup.codec().encode(output.packet()));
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
        // looked up by lookAround
    }

    /** The only member misses nobody, whoever else was heard of: a node that was refused, and has ended since, is no company. */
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

    /** A node whose failure detection broke is deaf to the others, so it must not stay. */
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
