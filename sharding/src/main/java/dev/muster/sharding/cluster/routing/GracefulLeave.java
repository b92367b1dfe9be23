package dev.muster.sharding.cluster.routing;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.threads.BlockingCalls;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.cluster.handoff.LeaveStatus;
import dev.muster.sharding.cluster.handoff.LeaveView;
import dev.muster.sharding.cluster.handoff.LeaveView.Origin;
import dev.muster.sharding.cluster.handoff.NodeLeave;
import dev.muster.sharding.cluster.handoff.NodeLeave.Output;
import dev.muster.sharding.cluster.placement.AnnouncedDrains;
import dev.muster.sharding.cluster.transport.OutboundStreams;
import dev.muster.sharding.cluster.transport.StreamItem;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.slf4j.Logger;

/**
 * Runs a node's {@link NodeLeave} as part of Pekko's coordinated shutdown, and performs its outputs. The leave ends
 * before the phase in which Pekko would stop the shard regions after a fixed time. Thread safe.
 */
public final class GracefulLeave {
    /** The shutdown phase of the leave, if Pekko's phase for the regions depends on it. */
    public static final String PHASE = "muster-leave";

    private static final Set<String> COORDINATION_TYPES = Set.of("muster-lock", "muster-cell");

    /** The setting that lists what Pekko's phase for the regions depends on. */
    public static final String REGION_DEPENDENCIES_KEY =
            "pekko.coordinated-shutdown.phases.cluster-sharding-shutdown-region.depends-on";

    private static final Logger LOG = OneLineLogger.of(GracefulLeave.class);
    private static final Duration TICK_INTERVAL = Duration.ofMillis(10);

    /** A tick looks at every member, so its interval grows by one step for this many of them. */
    private static final int MEMBERS_PER_TICK_INTERVAL = 10;

    private static final int MAX_TICK_INTERVALS = 10;

    private final ShardingNode node;
    private final LeaveConditions conditions;
    private final CompletableFuture<Done> left = new CompletableFuture<>();

    @GuardedBy("this")
    private final NodeLeave leave;

    private volatile LeaveView view;
    private volatile List<OutboundStreams> lastStreams = List.of();

    GracefulLeave(ShardingNode node) {
        this.node = node;
        this.conditions = new LeaveConditions(node);
        this.leave = new NodeLeave(node.deadlines(), node.cluster().leaveBudget());
        this.view = leave.view();
    }

    static String shutdownPhaseOf(ExtendedActorSystem system) {
        return system.settings().config().getStringList(REGION_DEPENDENCIES_KEY).contains(PHASE)
                ? PHASE
                : CoordinatedShutdown.PhaseBeforeClusterShutdown();
    }

    void addShutdownTasks() {
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(node.system());
        shutdown.addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "muster-announce-leave", this::announce);
        shutdown.addTask(CoordinatedShutdown.PhaseServiceRequestsDone(), "muster-last-answers", this::awaitPendingAsks);
        shutdown.addTask(shutdownPhaseOf(node.system()), "muster-hand-off", this::begin);
    }

    LeaveView view() {
        return view;
    }

    synchronized void onStatus(NodeId from, LeaveStatus status) {
        recordDrain(from, status);
        leave.onStatus(from, status);
        view = leave.view();
    }

    private void recordDrain(NodeId leaver, LeaveStatus status) {
        AnnouncedDrains.of(node.system()).addLeaver(leaver);
        if (status.stage() == LeaveStatus.Stage.HANDING_OFF) {
            AnnouncedDrains.of(node.system())
                    .put(leaver, status.handedOff(), node.deadlines().step());
        }
    }

    synchronized void onMemberRemoved(NodeId removed) {
        AnnouncedDrains.of(node.system()).remove(removed);
        leave.onMemberRemoved(removed);
        view = leave.view();
    }

    private synchronized void onConfirmed(Output.Report report) {
        leave.onConfirmed(report.to(), report.status().stage());
    }

    /** Records that this node has a request to send to the next owner of its shard. */
    void onRequestTakenBack(RequestDelivery delivery) {
        if (view.isLeaving()) {
            conditions.onRequestTakenBack(delivery);
        }
    }

    /** Returns the other members that are reachable, and pass on or finish the work that they get. */
    Set<NodeId> membersThatTakeWork() {
        return conditions.peers().stream().filter(view::takesWork).collect(Collectors.toCollection(HashSet::new));
    }

    /** Returns whether a shard that stops on this node can be expected to move. */
    boolean hasNextOwner(String typeName) {
        return view.hasNextOwner(typeName, conditions.hosts(typeName));
    }

    boolean mayStartElsewhere(String typeName) {
        return view.mayStartElsewhere(typeName, conditions.hosts(typeName));
    }

    /** Returns whether a held request to a type can still find an owner. */
    boolean canDeliverTo(EntityRegion region) {
        String typeName = region.typeContext().typeName();
        return (region.isHosting() && view.keeps(typeName))
                || !view.successors(typeName, conditions.hosts(typeName)).isEmpty();
    }

    /** Returns whether this node is leaving, and no other can take over its shards of a type. */
    boolean isLeavingLast(String typeName) {
        return view.isLeaving() && !view.hasStayingHost(conditions.availableHosts(typeName));
    }

    /**
     * Returns whether this node still sends a request. Must be called on the sender's thread.
     *
     * @param wasAccepted whether the sender already considers it sent
     */
    boolean admits(RequestDelivery delivery, boolean wasAccepted) {
        LeaveView current = view;
        String typeName = delivery.entityType();
        return !current.hasReached(NodeLeave.Phase.DRAINING)
                || current.admits(
                        wasAccepted ? Origin.ACCEPTED_WORK : originOf(delivery),
                        current.replacements(
                                typeName,
                                Objects.requireNonNull(node.gateway(typeName)).isHosting(),
                                conditions.availableHosts(typeName)));
    }

    /** An ask that is resent after its entity has passivated is new work, because nobody waits for the reply. */
    private Origin originOf(RequestDelivery delivery) {
        if (!delivery.isFromCaller()) {
            return delivery.key() instanceof WatchKey ? Origin.POLL : Origin.STORED_MESSAGE;
        }
        EntityName sender = delivery.sender();
        if (sender == null ? BlockingCalls.isInCall() : delivery.isTell() || isActive(sender)) {
            return Origin.ACCEPTED_WORK;
        }
        if (COORDINATION_TYPES.contains(delivery.entityType()) && node.hasApplicationEntities()) {
            return Origin.ACCEPTED_WORK; // An entity may be waiting for this call, on any thread.
        }
        return delivery.replyTo().isOneWay() ? Origin.APPLICATION_TELL : Origin.APPLICATION_ASK;
    }

    private boolean isActive(EntityName entity) {
        EntityRegion region = node.gateway(entity.type());
        return region == null || region.router(entity.id()).isActive(entity.id());
    }

    synchronized CompletionStage<Done> announce() {
        if (!view.isLeaving()) {
            long undeliveredBefore = node.counters().undeliveredRequests.sum();
            node.cluster().onTermination(() -> reportDropped(undeliveredBefore));
            leave.announce(node.nanoTime());
            tick();
        }
        return CompletableFuture.completedFuture(Done.done());
    }

    /** The wait is bounded, because an entity may reply much later or never. */
    private CompletionStage<Done> awaitPendingAsks() {
        if (!conditions.isMember() || !conditions.hasLease()) {
            return CompletableFuture.completedFuture(Done.done());
        }
        return NodeThreads.of(node.system())
                .orTimeout(
                        node.asks().whenCurrentAsksComplete(), node.deadlines().step())
                .handle((all, failure) -> Done.done());
    }

    synchronized CompletionStage<Done> begin() {
        CompletionStage<Done> unused = announce(); // A shutdown can start at a later phase than the first.
        leave.begin(node.nanoTime());
        return left;
    }

    private synchronized void tick() {
        NodeLeave.Phase before = view.phase();
        List<Output> outputs = leave.tick(node.nanoTime(), conditions);
        view = leave.view();
        outputs.forEach(this::perform);
        if (view.phase() != before) {
            LOG.debug("The leave of this node has reached the phase [{}]", view.phase());
        }
        if (view.phase() == NodeLeave.Phase.LEFT) {
            onLeft();
        } else {
            int intervals = Math.min(MAX_TICK_INTERVALS, 1 + node.members().size() / MEMBERS_PER_TICK_INTERVAL);
            node.cluster().schedule(TICK_INTERVAL.multipliedBy(intervals), this::tick);
        }
    }

    private void perform(Output output) {
        if (output instanceof Output.Report report) {
            recordDrain(node.self(), report.status());
            node.streamsTo(report.to()).send(0, new StreamItem.Leaving(report.status()));
            if (report.needsConfirmation()) {
                node.senderHandOff().whenReceivedBy(report.to(), () -> onConfirmed(report));
            }
        } else if (output instanceof Output.RequestHandOff request) {
            // Each repetition also restarts the timer after which Pekko stops the region by force.
            tellRegion(request.typeName(), ShardRegion.gracefulShutdownInstance());
        } else if (output instanceof Output.RefuseNewWork) {
            conditions.awaitCurrentSenders();
            node.regions().forEach(region -> region.entities().limitDetachedPipes());
            node.transport().sendPausedTells();
        } else if (output instanceof Output.PassivateEntities) {
            node.runningShards().passivateEntities();
        } else if (output instanceof Output.ShutOutStayers) {
            node.runningShards().shutOutStayers();
        } else if (output instanceof Output.StopShards stop) {
            node.runningShards().stop(stop.typeName());
        } else if (output instanceof Output.ReleaseType release) {
            tellRegion(release.typeName(), PoisonPill.getInstance());
        } else {
            throw new AssertionError("unhandled " + output);
        }
    }

    /** A region stops by itself when its last shard has moved. A message to it would then be logged as a dead letter. */
    @SuppressWarnings("deprecation") // isTerminated is reliable for a local actor.
    private void tellRegion(String typeName, Object message) {
        ActorRef region = Objects.requireNonNull(node.gateway(typeName)).pekkoRegion();
        if (!region.isTerminated()) {
            region.tell(message, ActorRef.noSender());
        }
    }

    private void onLeft() {
        if (conditions.isMember()) {
            lastStreams = node.members().stream()
                    .filter(member -> !member.equals(node.self()))
                    .map(node::streamsTo)
                    .toList();
            List<String> unfinished = conditions.hostedTypes().stream()
                    .filter(type -> !conditions.shardsInUse(type).isEmpty())
                    .toList();
            if (!unfinished.isEmpty()) {
                LOG.warn(
                        "This node stops although entities of {} have not finished, because {}. Check for blocked handlers and for outages",
                        unfinished,
                        conditions.hasLease() ? "its time for the leave is over" : "it has no lease");
            }
        }
        left.complete(Done.done());
    }

    /** Nobody reads the metrics of a stopped node, so the total is logged. */
    private void reportDropped(long undeliveredBefore) {
        long held = node.regions().stream()
                .flatMap(region -> region.routers().stream())
                .mapToLong(ShardRouter::heldTellCount)
                .sum();
        node.counters()
                .undeliveredRequests
                .add(held
                        + lastStreams.stream()
                                .mapToLong(OutboundStreams::undeliveredWorkCount)
                                .sum());
        long dropped = node.counters().undeliveredRequests.sum() - undeliveredBefore;
        if (dropped > 0) {
            LOG.warn(
                    "Dropped [{}] queued messages during the shutdown, because they could be neither handled nor passed on in time",
                    dropped);
        }
    }
}
