package dev.muster.sharding.cluster.routing;

import dev.muster.entities.entity.SiblingWaits;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.entities.shard.OverdueWork;
import dev.muster.entities.shard.ShardHost;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.cluster.handoff.LeaveView;
import dev.muster.sharding.cluster.handoff.OwnershipEpoch;
import dev.muster.sharding.cluster.handoff.OwnershipOutput;
import dev.muster.sharding.cluster.handoff.ShardStopper;
import dev.muster.sharding.cluster.placement.HostingGate;
import dev.muster.sharding.cluster.placement.ShardId;
import dev.muster.sharding.cluster.routing.ControlMessage.DrainShard;
import dev.muster.sharding.cluster.routing.ControlMessage.HandOffPrepared;
import dev.muster.sharding.cluster.routing.ControlMessage.HandOffWithdrawn;
import dev.muster.sharding.cluster.routing.ControlMessage.LocateShard;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardLocated;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardReleased;
import dev.muster.sharding.cluster.transport.OutboundStreams;
import dev.muster.sharding.cluster.transport.StreamItem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.SupervisorStrategy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The only actor of a shard that Pekko Cluster Sharding manages. Because it runs wherever the shard is allocated, it
 * answers locate requests, and keeps the shard from stopping while entities are still active. It passes messages to the
 * shard's {@link OwnershipEpoch} and {@link ShardStopper}, which make the decisions.
 */
final class ShardOwnerActor extends AbstractActorWithTimers implements OwnershipOutput.Handler, ShardStopper.Owner {
    private static final Logger LOG = OneLineLogger.of(ShardOwnerActor.class);

    /** How often the deadlines of a hand-off are checked, which are seconds long. */
    private static final Duration TICK = Duration.ofMillis(100);

    private final EntityRegion region;
    private final ShardRouter router;
    private final ShardingNode node;
    private final String typeName;
    private final OwnershipEpoch ownership;
    private final ShardHost host;
    /**
     * The requests to notify when the shard quiesces or the hand-off is withdrawn. They come from the coordinator, or
     * from this actor when the shard must stop.
     */
    private final List<Prepare> prepareRequests = new ArrayList<>();

    private final ShardStorageActors storageActors;

    /** Null until the entities' time for their queues is over. */
    private @Nullable QueueHandBack handBack;

    /** What each sender has reported with its latest flush. */
    private final Map<NodeId, List<Integer>> presentStays = new HashMap<>();

    private final ShardStopper stopper;
    private Service service = Service.NOBODY;

    /** Whom the shard serves. Only on a leaving node is that less than everybody. */
    private enum Service {
        EVERYBODY,
        LEAVERS,
        NOBODY
    }

    /** Starts the owner actor of a shard that has not been used yet. Only sent locally. */
    record Start(int shard) implements NoSerializationVerificationNeeded {}

    /** Quiesces the shard for a hand-off and reports the result to {@code replyTo}. */
    record Prepare(NodeId requester, long round, ActorRef replyTo) implements NoSerializationVerificationNeeded {}

    /** Reports that a node's flush marker has arrived on one stream. */
    record StreamFlushed(NodeId from, int stream, StreamItem.FlushMarker marker)
            implements NoSerializationVerificationNeeded {}

    /** Reports that a sender has received the requests that were handed back to it on one stream. */
    record HandBackConfirmed(NodeId from, int stream) implements NoSerializationVerificationNeeded {}

    /** Repeats the drain request to a sender, unless it has flushed. */
    record RepeatDrain(NodeId sender) implements NoSerializationVerificationNeeded, DeadLetterSuppression {}

    record MemberRemoved(NodeId node) implements NoSerializationVerificationNeeded {}

    /** Reports that no sender can reach the shard's entities anymore, so they can be stopped. */
    enum SendersDrained implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        INSTANCE
    }

    private enum GateOpened implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        INSTANCE
    }

    private enum LeaseGranted implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        INSTANCE
    }

    enum Signal implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        /** Sent by Pekko's shard actor or by the node's leave when the shard must stop on this node. */
        STOP,
        /** Sent by the node's leave when the shard should serve only the nodes that leave. */
        SHUT_OUT_STAYERS,
        /** A deadline of the stop may have passed. */
        STOP_DEADLINE,
        /** The router holds an ask from an entity on this node, or such an ask may have ended. */
        SIBLING_ASK,
        /** The possible next owners wait for the last requests that the shard's entities have sent. */
        NEXT_OWNERS_WAITING,
        TICK
    }

    private ShardOwnerActor(EntityRegion region) {
        this.region = region;
        this.router = region.router(ShardId.parse(getSelf().path().name()));
        this.node = region.node();
        this.typeName = region.typeContext().typeName();
        HandOffDeadlines deadlines = node.deadlines();
        this.ownership = new OwnershipEpoch(
                node.self(),
                node.nextEpoch(),
                OutboundStreams.PER_NODE,
                new OwnershipEpoch.Timeouts(
                        deadlines.prepare().toNanos(), deadlines.senders().toNanos()));
        this.host = new ShardHost(region.entities(), deadlines, ownership.epoch(), getSelf());
        this.storageActors = new ShardStorageActors(
                getContext(), getTimers(), region.protocol(), router.shard().number(), host);

        this.stopper = new ShardStopper(deadlines, host, this, router, node::nanoTime);
        host.sendWakeupCommandsTo(storageActors::sendWakeupCommand);
        OverdueWork.of(getContext().getSystem()).publish(host);
    }

    /**
     * The actor must be started with the shard number as its name. It may block on its entities when it stops, so it
     * uses a separate dispatcher.
     */
    static Props props(EntityRegion region) {
        return Props.create(ShardOwnerActor.class, () -> new ShardOwnerActor(region))
                .withDispatcher("muster.sharding.anchor-dispatcher");
    }

    @Override
    public void preStart() {
        router.attachHost(host);
        if (node.runningShards()
                .tryAdd(typeName, host, () -> node.gracefulLeave().view().opensShards(typeName))) {
            open(Service.EVERYBODY);
        }
    }

    private void onLocateRequest(LocateShard locate) {
        if (node.sharesShardsWith(locate.from(), typeName) && (service == Service.EVERYBODY || tryReopenFor(locate))) {
            applyOutputs(ownership.onLocateRequest(locate.from(), locate.attempt()));
        }
    }

    private boolean tryReopenFor(LocateShard locate) {
        boolean isServed = locate.attempt() != ShardingNode.START_ONLY
                && node.runningShards()
                        .tryAdd(
                                typeName,
                                host,
                                () -> node.gracefulLeave()
                                        .view()
                                        .reopensShardsFor(
                                                typeName, locate.from(), node.self(), router.awaitsSenders()));
        if (isServed && service == Service.NOBODY) {
            host.serveOnlyRequests();
            open(Service.LEAVERS);
        }
        return isServed;
    }

    private void shutOutStayers() {
        service = service == Service.EVERYBODY ? Service.LEAVERS : service;
        LeaveView view = node.gracefulLeave().view();
        applyOutputs(ownership.shutOut(
                sender -> !view.reopensShardsFor(typeName, sender, node.self(), router.awaitsSenders())));
    }

    private void open(Service next) {
        service = next;
        CompletableFuture<?> gate = HostingGate.of(getContext().getSystem()).whenOpen();
        if (gate.isDone()) {
            startHosting();
        } else {
            ActorRef self = getSelf();
            CompletableFuture<Void> unused = gate.thenRun(() -> self.tell(GateOpened.INSTANCE, ActorRef.noSender()));
        }
    }

    /** Until then, the shard wakes no entity and answers no locate request, so senders hold their messages. */
    private void startHosting() {
        storageActors.start();
        ActorRef self = getSelf();
        node.cluster().whenLeaseGranted().thenRun(() -> self.tell(LeaseGranted.INSTANCE, ActorRef.noSender()));
    }

    @Override
    public void postStop() {
        router.detachHost(host);
        router.onShardStopped();
        node.cluster().awaitEntities(host.stop());
        region.typeContext()
                .environment()
                .onShardStopped(entity -> entity.type().equals(typeName)
                        && region.router(entity.id()).equals(router));
        applyOutputs(ownership.onStopped());
        node.runningShards().remove(typeName, host);
    }

    /** A failed child is not restarted; {@link ShardStorageActors} replaces it. */
    @Override
    public SupervisorStrategy supervisorStrategy() {
        return SupervisorStrategy.stoppingStrategy();
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(LocateShard.class, this::onLocateRequest)
                .match(GateOpened.class, opened -> startHosting())
                .match(LeaseGranted.class, leaseGranted -> applyOutputs(ownership.onLeaseGranted()))
                .match(Prepare.class, this::prepareHandOff)
                .match(StreamFlushed.class, this::onStreamFlushed)
                .match(MemberRemoved.class, removed -> onMemberRemoved(removed.node()))
                .matchEquals(Signal.TICK, tick -> applyOutputs(ownership.tick(node.nanoTime())))
                .match(RepeatDrain.class, repeat -> repeatDrainRequest(repeat.sender()))
                .match(Start.class, start -> {})
                .matchEquals(Signal.STOP, stop -> stopper.onStopRequested())
                .matchEquals(Signal.SHUT_OUT_STAYERS, signal -> shutOutStayers())
                .matchEquals(Signal.STOP_DEADLINE, due -> stopper.tick())
                .match(HandOffPrepared.class, prepared -> stopper.onQuiesced())
                .match(SendersDrained.class, drained -> stopper.onDetached())
                .matchEquals(Signal.SIBLING_ASK, held -> stopper.serveSiblings())
                .match(ShardHost.AllPassivated.class, allPassivated -> stopper.onAllPassivated())
                .matchEquals(Signal.NEXT_OWNERS_WAITING, waiting -> stopper.onNextOwnersWaiting())
                .match(HandBackConfirmed.class, this::onHandBackConfirmed)
                .matchAny(message -> {
                    if (!storageActors.tryHandle(message)) {
                        unhandled(message);
                    }
                })
                .build();
    }

    /** The shard is already quiesced during a rebalance, but not when this node is leaving. */
    @Override
    public void quiesce() {
        withdrawHandOff();
        ownership.markLeaving();
        prepareHandOff(new Prepare(node.self(), 0, getSelf()));
        getTimers().cancel(Signal.TICK); // The hand-off can no longer be abandoned.
    }

    @Override
    public void detach() {
        prepareRequests.removeIf(pending -> pending.replyTo().equals(getSelf()));
        withdrawHandOff();
        ownership.markStopping();
        router.detachHost(host);
        ActorRef self = getSelf();
        router.afterGracePeriod(() -> self.tell(SendersDrained.INSTANCE, ActorRef.noSender()));
    }

    @Override
    public Predicate<RequestDelivery> handBackExcept(SiblingWaits waits) {
        if (handBack == null) {
            router.beginOwnHandBack();
            handBack = new QueueHandBack(router, ownership.epoch(), presentStays);
        }
        return handBack.except(waits);
    }

    @Override
    public void announceDeparture() {
        if (handBack != null) {
            handBack.sendMarkers();
        }
        ActorRef self = getSelf();
        CompletableFuture<Void> unused = node.senderHandOff()
                .onEntitiesStopped(router, ownership.epoch(), handBack != null && handBack.hasOrphans())
                .thenRun(() -> self.tell(Signal.NEXT_OWNERS_WAITING, ActorRef.noSender()));
    }

    @Override
    public boolean haveSendersConfirmed() {
        return handBack == null || handBack.unconfirmedSenders().isEmpty();
    }

    @Override
    public void scheduleTick(Duration delay) {
        getTimers().startSingleTimer(Signal.STOP_DEADLINE, Signal.STOP_DEADLINE, delay);
    }

    @Override
    public void scheduleSiblingPoll() {
        getTimers().startSingleTimer(Signal.SIBLING_ASK, Signal.SIBLING_ASK, ShardStopper.SIBLING_POLL_INTERVAL);
    }

    @Override
    public void releaseShard() {
        if (handBack != null && !haveSendersConfirmed()) {
            LOG.warn(
                    "[{}] stops shard [{}] although {} did not confirm that they have their queued requests back; those may be lost or reordered. Check the network to these nodes.",
                    typeName,
                    router.shard(),
                    handBack.unconfirmedSenders());
        }
        getContext().stop(getSelf());
    }

    private void onStreamFlushed(StreamFlushed flushed) {
        if (flushed.stream() == 0) {
            presentStays.put(flushed.from(), flushed.marker().presentStays());
        }
        applyOutputs(ownership.onFlushed(
                flushed.from(), flushed.stream(), flushed.marker().round(), node.nanoTime()));
    }

    private void onHandBackConfirmed(HandBackConfirmed confirmation) {
        if (handBack != null) {
            handBack.onMarkerEchoed(confirmation.from(), confirmation.stream());
            stopper.onSendersChanged();
        }
    }

    private void onMemberRemoved(NodeId removed) {
        applyOutputs(ownership.onMemberRemoved(removed, node.nanoTime()));
        if (handBack != null) {
            handBack.onMemberRemoved(removed);
            stopper.onSendersChanged();
        }
    }

    private void prepareHandOff(Prepare prepare) {
        prepareRequests.removeIf(pending -> pending.replyTo().equals(prepare.replyTo()));
        prepareRequests.add(prepare);
        router.setHandOffInProgress(true);
        host.setQuiescing(true);
        getTimers().startTimerWithFixedDelay(Signal.TICK, Signal.TICK, TICK);
        applyOutputs(ownership.prepareHandOff(prepare.requester(), node.members(), node.nanoTime()));
    }

    @Override
    public void onLocated(OwnershipOutput.Located output) {
        ShardLocated reply =
                new ShardLocated(typeName, router.shard().number(), output.attempt(), node.self(), output.epoch());
        node.controlActorOf(output.to()).tell(reply, getSelf());
    }

    @Override
    public void onDrain(OwnershipOutput.Drain output) {
        DrainShard request =
                new DrainShard(typeName, router.shard().number(), node.self(), output.epoch(), output.round());
        region.notices().send(output.to(), request);
    }

    @Override
    public void onQuiesced(OwnershipOutput.Quiesced output) {
        List<Integer> shards = List.of(router.shard().number());
        prepareRequests.forEach(
                pending -> pending.replyTo().tell(new HandOffPrepared(typeName, shards, pending.round()), getSelf()));
    }

    private void withdrawHandOff() {
        getTimers().cancel(Signal.TICK);
        List<Integer> shards = List.of(router.shard().number());
        prepareRequests.forEach(
                pending -> pending.replyTo().tell(new HandOffWithdrawn(typeName, shards, pending.round()), getSelf()));
        prepareRequests.clear();
    }

    @Override
    public void onReopen(OwnershipOutput.Reopen output) {
        withdrawHandOff();
        router.setHandOffInProgress(false);
        host.setQuiescing(false);
        LOG.info(
                "[{}] abandoned the hand-off of shard [{}] and keeps serving it; nodes that had not "
                        + "flushed their messages: {}",
                typeName,
                router.shard(),
                output.unflushedSenders());
    }

    @Override
    public void onReleased(OwnershipOutput.Released output) {
        ShardReleased message = new ShardReleased(typeName, router.shard().number(), node.self(), output.epoch());
        region.notices().send(output.to(), message);
    }

    private void repeatDrainRequest(NodeId sender) {
        // Without a lease, the flush markers wait at this node, and each repetition would add more.
        applyOutputs(node.hasLostLease() ? List.of() : ownership.repeatDrain(sender));
    }

    private void applyOutputs(List<OwnershipOutput> outputs) {
        outputs.forEach(output -> output.dispatchTo(this));
        router.setUnflushedSenders(ownership.unflushedSenders());
    }
}
