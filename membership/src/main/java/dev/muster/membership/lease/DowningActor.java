package dev.muster.membership.lease;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.swim.SwimExtension;
import dev.muster.membership.wire.ControlFrame;
import dev.muster.membership.wire.ControlTransport;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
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

/** Drives {@link Downing}: tells it what Pekko and SWIM see, and carries its outputs out. Decides nothing. */
final class DowningActor extends AbstractBehavior<DowningActor.Command> implements Output.Handler {
    /** How often the machine is asked in the time of a lease: it renews six times. */
    private static final int TICKS = 30;

    private static final Duration NEXT_LOOK = Duration.ofMinutes(1);

    /** What the actor is told. */
    sealed interface Command extends DeadLetterSuppression {}

    /** A frame that arrived, not yet looked at. */
    record Received(ControlFrame frame) implements Command {}

    /** An event of Pekko's cluster. */
    record Followed(ClusterDomainEvent event) implements Command {}

    /** SWIM has found something out. */
    record Learned(dev.muster.membership.swim.Output output) implements Command {}

    /** Whoever started the process of {@code node} says that it has ended. */
    record Ended(NodeId node) implements Command {}

    /** This node is of that cluster, and a store keeps a record of it. */
    record Kept(long clusterId, Records records, ClusterRecord known) implements Command {}

    private record Recorded(ClusterRecord present) implements Command {}

    record Tried(NodeId node, Port port) implements Command {}

    record Parted(NodeId node) implements Command {}

    private record Quarantined(NodeId by) implements Command {}

    private enum Answer implements Command {
        UNRECORDED,
        ACQUIRED,
        DENIED
    }

    private enum Timer implements Command {
        TICK,
        ACQUIRE,
        ASK_STORE
    }

    /**
     * What the actor works with.
     *
     * @param blocking where ports are tried
     * @param external the lease outside of the cluster; null where the strategy needs none
     * @param decisions told of each decision, before it is carried out; must not block
     * @param isDirect whether nothing stands between the nodes that could refuse a connection in the place of a node
     * @param isDryRun whether somebody else decides, so that nothing is done to anybody
     */
    record Setup(
            NodeId self,
            DowningSettings settings,
            DowningCodec codec,
            ControlTransport transport,
            Cluster cluster,
            SwimExtension swim,
            Executor blocking,
            @Nullable Lease external,
            DowningExtension extension,
            Consumer<Decision> decisions,
            boolean isDirect,
            boolean isDryRun) {}

    private final Setup setup;
    private final TimerScheduler<Command> timers;
    private final Sight sight;
    private final ProcessWatch processes;
    private final SuspendDetector suspensions = new SuspendDetector(now(), System.currentTimeMillis());
    private Downing downing;
    private @Nullable Kept kept;
    private ClusterRecord newest = ClusterRecord.NONE;
    private boolean isShuttingDown;

    private DowningActor(ActorContext<Command> context, TimerScheduler<Command> timers, Setup setup) {
        super(context);
        context.setLoggerName(DowningActor.class);
        this.setup = setup;
        this.downing = new Downing(setup.self(), setup.settings(), now());
        this.timers = timers;
        this.processes = new ProcessWatch(context, setup.blocking());
        this.sight = new Sight(setup.cluster().selfDataCenter());
        timers.startTimerWithFixedDelay(Timer.TICK, setup.settings().lease().dividedBy(TICKS));
        ActorRef estranged = Adapter.toClassic(context.messageAdapter(
                ThisActorSystemQuarantinedEvent.class,
                event -> new Quarantined(MembershipView.nodeOf(event.remoteAddress()))));
        Adapter.toClassic(context.getSystem())
                .eventStream()
                .subscribe(estranged, ThisActorSystemQuarantinedEvent.class);
    }

    /** An actor that runs {@code setup}; it is to be told the cluster's events and SWIM's outputs. */
    static Behavior<Command> create(Setup setup) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new DowningActor(context, timers, setup)));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Received.class, received -> receive(received.frame()))
                .onMessage(Followed.class, followed -> follow(followed.event()))
                .onMessage(Learned.class, learned -> learn(learned.output()))
                .onMessage(Ended.class, ended -> carryOut(downing.ended(now(), ended.node())))
                .onMessage(Tried.class, tried -> carryOut(downing.tried(now(), tried.node(), tried.port())))
                .onMessage(Quarantined.class, quarantined -> carryOut(downing.quarantined(now(), quarantined.by())))
                .onMessage(Parted.class, parted -> carryOut(downing.parted(now(), parted.node())))
                .onMessage(Kept.class, this::keep)
                .onMessage(Recorded.class, recorded -> take(recorded.present()))
                .onMessageEquals(Answer.UNRECORDED, () -> carryOut(downing.unrecorded(now())))
                .onMessageEquals(Timer.TICK, this::tick)
                .onMessageEquals(Timer.ASK_STORE, this::askStore)
                .onMessageEquals(Timer.ACQUIRE, this::acquire)
                .onMessageEquals(Answer.ACQUIRED, () -> carryOut(downing.acquired(now())))
                .onMessageEquals(Answer.DENIED, () -> carryOut(downing.denied(now())))
                .onSignal(PostStop.class, stopped -> end())
                .build();
    }

    private Behavior<Command> tick() {
        if (setup.isDryRun() && downing.isOverruled()) {
            downing = downing.anew(now());
            return carryOut(downing.look(now(), sight.picture()));
        }
        if (suspensions.wasSuspended(now(), System.currentTimeMillis(), now())) {
            OneLineLogger.of(getContext())
                    .warn("This machine was suspended, or its clock was set forward: any lease has ended");
            return carryOut(downing.suspended(now()));
        }
        return carryOut(downing.tick(now()));
    }

    private Behavior<Command> receive(ControlFrame frame) {
        setup.transport()
                .read(frame, setup.codec()::isOurs, setup.codec()::decode)
                .ifPresent(packet -> carryOut(downing.receive(now(), packet.from(), packet.message())));
        return this;
    }

    /** When this node shuts down, Pekko reports every member as removed; that is not so. */
    private Behavior<Command> follow(ClusterDomainEvent event) {
        isShuttingDown = isShuttingDown || event instanceof ClusterShuttingDown$;
        if (isShuttingDown) {
            return this;
        }
        sight.follow(event);
        carryOut(downing.look(now(), sight.picture()));
        processes.meet(
                sight.picture().census().voters().stream().map(Voter::node).collect(Collectors.toSet()));
        processes.hold(downing.companions());
        return this;
    }

    private Behavior<Command> learn(dev.muster.membership.swim.Output output) {
        sight.follow(output);
        return carryOut(downing.look(now(), sight.picture()));
    }

    /** Nobody renews the lease any more, nor ends a node without one: unless its cluster has ended, the node must not stay. */
    private Behavior<Command> end() {
        setup.extension().lasts(now());
        if (!setup.cluster().isTerminated()) {
            SwimExtension.stopNode(setup.cluster());
        }
        return this;
    }

    private Behavior<Command> carryOut(List<Output> outputs) {
        outputs.forEach(output -> output.handledBy(this));
        return this;
    }

    @Override
    public void send(Output.Send output) {
        DowningCodec.Packet packet = new DowningCodec.Packet(setup.self(), output.message());
        setup.transport().send(output.to(), setup.codec().encode(packet));
    }

    @Override
    public void tryPort(Output.Try output) {
        NodeId node = output.node();
        boolean isDirect = setup.isDirect() && !sight.isBehindProxy(node);
        processes.tryPort(node, isDirect);
    }

    @Override
    public void lease(Output.Lease output) {
        setup.extension().lasts(output.untilNanos());
    }

    @Override
    public void entitled(Output.Entitled output) {
        OneLineLogger.of(getContext()).info("This node has a lease");
    }

    @Override
    public void lapsed(Output.Lapsed output) {
        OneLineLogger.of(getContext())
                .warn("This node has no lease any more; no grant came in time from {}", output.missing());
    }

    @Override
    public void unfenced(Output.Unfenced output) {
        if (setup.isDryRun()) {
            return;
        }
        OneLineLogger.of(getContext())
                .warn(
                        "[{}] was removed though it may still act; nobody takes its place for [{}] ms",
                        output.node(),
                        Duration.ofNanos(output.untilNanos() - now()).toMillis());
        setup.extension().othersLast(output.untilNanos());
    }

    @Override
    public void cleared(Output.Cleared output) {
        if (!setup.isDryRun()) {
            setup.swim().cleared(output.node());
        }
    }

    @Override
    public void down(Output.Down output) {
        setup.decisions().accept(output.decision());
        if (!setup.isDryRun()) {
            output.decision()
                    .victims()
                    .forEach(victim -> setup.cluster().down(setup.transport().addressOf(victim)));
        }
    }

    @Override
    public void acquire(Output.Acquire output) {
        timers.startSingleTimer(Timer.ACQUIRE, output.delay());
    }

    private Behavior<Command> acquire() {
        getContext().pipeToSelf(external().acquire(), (isHeld, failure) -> {
            boolean isAcquired = failure == null && Boolean.TRUE.equals(isHeld);
            return isAcquired ? Answer.ACQUIRED : Answer.DENIED;
        });
        return this;
    }

    @Override
    public void release(Output.Release output) {
        CompletionStage<Boolean> released = external().release();
        released.whenComplete((isReleased, failure) -> {
            if (failure != null || !Boolean.TRUE.equals(isReleased)) {
                OneLineLogger.of(DowningActor.class).warn("The lease outside of the cluster was not released", failure);
            }
        });
    }

    private Lease external() {
        Lease lease = setup.external();
        if (lease == null) {
            throw new AssertionError("strategy " + setup.settings().strategy() + " has no lease");
        }
        return lease;
    }

    // ---- the record in the store

    private Behavior<Command> keep(Kept next) {
        boolean isNews = kept == null;
        kept = next;
        if (isNews && next.known().clusterId() == next.clusterId()) {
            return take(next.known()); // who forms a cluster is recorded from its first moment on
        } else if (isNews) {
            ask(next.records().read());
        }
        return this;
    }

    private void ask(CompletionStage<ClusterRecord> question) {
        getContext()
                .pipeToSelf(
                        question, (present, failure) -> present != null ? new Recorded(present) : Answer.UNRECORDED);
    }

    private Behavior<Command> take(ClusterRecord present) {
        if (present.equals(ClusterRecord.UNKEPT)) { // until somebody makes the table
            timers.startSingleTimer(Timer.ASK_STORE, NEXT_LOOK);
            return this;
        }
        if (present.revision() < newest.revision()) {
            OneLineLogger.of(getContext())
                    .warn(
                            "The store has an older record of this cluster than before, as after it was restored: restart all nodes, or nobody"
                                    + " who joins can act");
        }
        newest = present;
        return carryOut(downing.recorded(now(), present));
    }

    private Behavior<Command> askStore() {
        ask(present().records().read());
        return this;
    }

    @Override
    public void consult(Output.Consult output) {
        askStore();
    }

    @Override
    public void write(Output.Write output) {
        ClusterRecord next = output.next();
        long clusterId = next.clusterId() == 0 ? present().clusterId() : next.clusterId();
        ask(present().records().replace(new ClusterRecord(next.revision(), clusterId, next.voters(), next.out())));
    }

    private Kept present() {
        if (kept == null) {
            throw new AssertionError("no store keeps a record");
        }
        return kept;
    }

    private static long now() {
        return System.nanoTime();
    }
}
