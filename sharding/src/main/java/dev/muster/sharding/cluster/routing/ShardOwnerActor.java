package dev.muster.sharding.cluster.routing;

import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.cluster.placement.HostingGate;
import dev.muster.sharding.cluster.placement.ShardId;
import dev.muster.sharding.cluster.routing.ControlMessage.DrainShard;
import dev.muster.sharding.cluster.routing.ControlMessage.HandOffPrepared;
import dev.muster.sharding.cluster.routing.ControlMessage.HandOffWithdrawn;
import dev.muster.sharding.cluster.routing.ControlMessage.LocateShard;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardLocated;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardReleased;
import dev.muster.sharding.cluster.transport.OutboundStreams;
import dev.muster.sharding.core.entity.SiblingWaits;
import dev.muster.sharding.core.shard.OverdueWork;
import dev.muster.sharding.core.shard.ShardHost;
import dev.muster.sharding.foundation.request.RequestDelivery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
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
 * answers locate requests, performs the hand-off actions that the shard's {@link OwnershipEpoch} returns, and keeps the
 * shard from stopping while entities are still active. It makes no protocol decisions itself.
 */
final class ShardOwnerActor extends AbstractActorWithTimers implements OwnershipOutput.Handler {
    private static final Logger LOG = OneLineLogger.of(ShardOwnerActor.class);
    private static final Duration TICK = Duration.ofMillis(5);
    private static final Duration SIBLING_POLL_INTERVAL = Duration.ofMillis(20);

    /** How long after the hand-back an entity that is not stuck takes to stop. */
    private static final Duration PROMPT_STOP = Duration.ofMillis(200);

    /** Ends well before Pekko stops the shards of a leaving node by force, which would drop the requests that stayed. */
    private static final Duration MAX_SIBLING_WAIT = Duration.ofSeconds(5);

    private static final OwnershipEpoch.Timeouts HAND_OFF_TIMEOUTS = new OwnershipEpoch.Timeouts(
            ShardingNode.HAND_OFF_PREPARE_TIMEOUT.toNanos(), ShardingNode.HAND_OFF_STOP_TIMEOUT.toNanos());

    private final ShardRouter router;
    private final ShardingNode node;
    private final String typeName;
    private final OwnershipEpoch ownership;
    private final ShardHost host;
    /**
     * The requests to notify when the shard quiesces or the hand-off is withdrawn. They come from the coordinator, or
     * from this node when it leaves.
     */
    private final List<Prepare> prepareRequests = new ArrayList<>();

    private final ShardStorageActors storageActors;

    /** Null until the entities' time for their queues is over. */
    private @Nullable QueueHandBack handBack;

    private final Set<NodeId> handBackMembers = new HashSet<>();
    private SiblingWaits siblingWaits = SiblingWaits.NONE;
    /** The asks from this node's entities that were queued or deferred here when the shard began to stop. */
    private List<RequestDelivery> earlierAsks = List.of();

    private boolean servesSiblings = true;
    private long handBackNanos;
    private long servesOtherShardsUntilNanos = System.nanoTime();
    private boolean isPassivating;
    private boolean hasPassivatedAll;
    private boolean areNextOwnersWaiting;

    /** Starts the owner actor of a shard that has not been used yet. Only sent locally. */
    record Start(int shard) implements NoSerializationVerificationNeeded {}

    /** Quiesces the shard for a hand-off and reports the result to {@code replyTo}. */
    record Prepare(NodeId requester, long round, ActorRef replyTo) implements NoSerializationVerificationNeeded {}

    /** Like {@link Prepare}, but the hand-off is never abandoned, because the shard stops in any case. */
    record PrepareToLeave(ActorRef replyTo) implements NoSerializationVerificationNeeded {}

    /** Reports that a node's flush marker has arrived on one stream. */
    record StreamFlushed(NodeId from, int stream, long round) implements NoSerializationVerificationNeeded {}

    /** Reports that a sender has received the requests that were handed back to it on one stream. */
    record HandBackConfirmed(NodeId from, int stream) implements NoSerializationVerificationNeeded {}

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

    enum Signal implements NoSerializationVerificationNeeded {
        /** Sent by Pekko's shard actor when the shard must stop on this node. */
        STOP,
        /** The wait for the senders' flush markers has timed out, so the shard stops without them. */
        LATE,
        /** The entities have had their time to work off their queues. */
        HAND_BACK,
        /** The router holds an ask from an entity on this node, or such an ask may have ended. */
        SIBLING_ASK,
        /** The entities have had their time to finish waiting for each other. */
        SIBLINGS_LATE,
        /** The wait for the senders to confirm the hand-back has timed out. */
        UNCONFIRMED,
        /** The possible next owners wait for the last requests that the shard's entities have sent. */
        NEXT_OWNERS_WAITING,
        /** The drain requests that have not been answered are due again. */
        REPEAT,
        TICK
    }

    private ShardOwnerActor(EntityRegion region) {
        this.router = region.router(ShardId.parse(getSelf().path().name()));
        this.node = region.node();
        this.typeName = region.typeContext().typeName();
        this.ownership = new OwnershipEpoch(node.self(), node.nextEpoch(), OutboundStreams.PER_NODE, HAND_OFF_TIMEOUTS);
        this.host = new ShardHost(region.entities(), ownership.epoch(), getSelf());
        this.storageActors = new ShardStorageActors(
                getContext(), getTimers(), region.protocol(), router.shard().number(), host);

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
        // The host is now visible to other threads, so either a leaving node finds it when quiescing all shards, or
        // this check sees the flag.
        if (node.gracefulLeave().isQuiescing()) {
            ownership.markLeaving();
        }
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
        node.lease().granted().thenRun(() -> self.tell(LeaseGranted.INSTANCE, ActorRef.noSender()));
    }

    @Override
    public void postStop() {
        router.detachHost(host);
        router.onShardStopped();
        host.stopAndAwait();
        applyOutputs(ownership.onStopped());
    }

    /** A failed child is not restarted; {@link ShardStorageActors} replaces it. */
    @Override
    public SupervisorStrategy supervisorStrategy() {
        return SupervisorStrategy.stoppingStrategy();
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(
                        LocateShard.class,
                        locate -> node.sharesShardsWith(locate.from(), typeName),
                        locate -> applyOutputs(ownership.onLocateRequest(locate.from(), locate.attempt())))
                .match(LocateShard.class, ignored -> {})
                .match(GateOpened.class, opened -> startHosting())
                .match(LeaseGranted.class, leaseGranted -> applyOutputs(ownership.onLeaseGranted()))
                .match(Prepare.class, this::prepareHandOff)
                .match(PrepareToLeave.class, this::prepareToLeave)
                .match(
                        StreamFlushed.class,
                        streamFlushed -> applyOutputs(ownership.onFlushed(
                                streamFlushed.from(),
                                streamFlushed.stream(),
                                streamFlushed.round(),
                                System.nanoTime())))
                .match(MemberRemoved.class, removed -> onMemberRemoved(removed.node()))
                .matchEquals(Signal.TICK, tick -> applyOutputs(ownership.tick(System.nanoTime())))
                .matchEquals(Signal.REPEAT, repeat -> applyOutputs(ownership.requestDrains()))
                .match(Start.class, start -> {})
                .matchEquals(Signal.STOP, stop -> quiesceThenStop())
                .match(HandOffPrepared.class, prepared -> beginStop())
                .matchEquals(Signal.LATE, late -> beginStop())
                .match(SendersDrained.class, drained -> passivateAll())
                .matchEquals(Signal.HAND_BACK, due -> startHandBack())
                .matchEquals(Signal.SIBLING_ASK, held -> serveSiblings())
                .matchEquals(Signal.SIBLINGS_LATE, late -> {
                    servesSiblings = false;
                    serveSiblings();
                })
                .match(ShardHost.AllPassivated.class, allPassivated -> onAllPassivated())
                .match(HandBackConfirmed.class, this::onHandBackConfirmed)
                .matchEquals(Signal.NEXT_OWNERS_WAITING, waiting -> {
                    areNextOwnersWaiting = true;
                    stopIfConfirmed();
                })
                .matchEquals(Signal.UNCONFIRMED, late -> stopUnconfirmed())
                .matchAny(message -> {
                    if (!storageActors.tryHandle(message)) {
                        unhandled(message);
                    }
                })
                .build();
    }

    /**
     * Handles Pekko's stop message. The shard is already quiesced during a rebalance, but not when this node is
     * leaving.
     */
    private void quiesceThenStop() {
        withdrawHandOff();
        getTimers().startSingleTimer(Signal.LATE, Signal.LATE, timeoutForSenders());
        prepareToLeave(new PrepareToLeave(getSelf()));
    }

    /** A node that stays can outwait an outage, which ends with the sender's return or with its removal. */
    private Duration timeoutForSenders() {
        return node.gracefulLeave().isLeaving()
                ? ShardingNode.HAND_OFF_PREPARE_TIMEOUT
                : ShardingNode.HAND_OFF_STOP_TIMEOUT;
    }

    private void beginStop() {
        getTimers().cancel(Signal.LATE);
        prepareRequests.removeIf(pending -> pending.replyTo().equals(getSelf()));
        withdrawHandOff();
        ownership.markStopping();
        router.detachHost(host);
    }

    private void passivateAll() {
        if (!isPassivating) {
            isPassivating = true;
            getTimers().startSingleTimer(Signal.HAND_BACK, Signal.HAND_BACK, ShardHost.QUEUE_GRACE_PERIOD);
            getTimers().startSingleTimer(Signal.SIBLINGS_LATE, Signal.SIBLINGS_LATE, MAX_SIBLING_WAIT);
            earlierAsks = router.pendingSiblingAsks();
            host.passivateAll(this::serveSiblings);
        }
    }

    private void startHandBack() {
        handBackNanos = System.nanoTime();
        handBack = new QueueHandBack(router, ownership.epoch());
        handBackMembers.addAll(node.members());
        serveSiblings();
        host.handBackQueues(handBack.among(handBackMembers, siblingWaits));
    }

    /** Delivers the held asks of entities that cannot stop without a reply, so that their shards can move. */
    private void serveSiblings() {
        Set<SiblingWaits.Pair> held = router.askingSiblings();
        Set<SiblingWaits.Pair> asking = new HashSet<>(held);
        earlierAsks.stream()
                .filter(HeldMessages::isSiblingAsk)
                .map(SiblingWaits.Pair::of)
                .forEach(asking::add);
        boolean isServing = servesSiblings && host.isMoving();
        boolean servesOtherShards = servesOtherShards();
        SiblingWaits previous = siblingWaits;
        siblingWaits = host.updateSiblingWaits(
                isServing ? asking : null, sender -> servesOtherShards ? router.findInOtherShard(sender) : null);
        if (handBack != null && !siblingWaits.equals(previous)) {
            host.handBackQueues(handBack.among(handBackMembers, siblingWaits));
        }
        if (isServing && !(asking.isEmpty() && siblingWaits.pairs().isEmpty())) {
            router.deliverToSiblings(
                    host,
                    siblingWaits.pairs().stream()
                            .filter(pair -> pair.isLoop() || held.contains(pair))
                            .collect(Collectors.toSet()));
            getTimers().startSingleTimer(Signal.SIBLING_ASK, Signal.SIBLING_ASK, SIBLING_POLL_INTERVAL);
        }
    }

    /** Unless this shard's own work keeps it here anyway, its next owner answers the asks from other shards. */
    private boolean servesOtherShards() {
        long nowNanos = System.nanoTime();
        boolean isOverdue = nowNanos - handBackNanos >= PROMPT_STOP.toNanos();
        if (handBack != null
                && host.activations().stream().anyMatch(entity -> siblingWaits.delaysStop(entity, isOverdue))) {
            servesOtherShardsUntilNanos =
                    nowNanos + ShardHost.QUEUE_GRACE_PERIOD.toNanos(); // Time for the last replies.
        }
        return servesOtherShardsUntilNanos - nowNanos > 0;
    }

    private void onAllPassivated() {
        if (hasPassivatedAll || !host.activations().isEmpty()) {
            return;
        }
        hasPassivatedAll = true;
        servesSiblings = false;
        if (handBack != null) {
            handBack.sendMarkers();
            getTimers().startSingleTimer(Signal.UNCONFIRMED, Signal.UNCONFIRMED, timeoutForSenders());
        }
        ActorRef self = getSelf();
        CompletableFuture<Void> unused = node.senderHandOff()
                .onEntitiesStopped(router, ownership.epoch())
                .thenRun(() -> self.tell(Signal.NEXT_OWNERS_WAITING, ActorRef.noSender()));
    }

    private void onHandBackConfirmed(HandBackConfirmed confirmation) {
        if (handBack != null) {
            handBack.onMarkerEchoed(confirmation.from(), confirmation.stream());
            stopIfConfirmed();
        }
    }

    private void onMemberRemoved(NodeId removed) {
        applyOutputs(ownership.onMemberRemoved(removed, System.nanoTime()));
        if (handBack != null) {
            handBack.onMemberRemoved(removed);
            if (handBackMembers.remove(removed)) {
                host.handBackQueues(handBack.among(handBackMembers, siblingWaits));
            }
            stopIfConfirmed();
        }
    }

    private void stopIfConfirmed() {
        if (areNextOwnersWaiting
                && (handBack == null || handBack.unconfirmedSenders().isEmpty())) {
            getContext().stop(getSelf());
        }
    }

    private void stopUnconfirmed() {
        if (Objects.requireNonNull(handBack).unconfirmedSenders().isEmpty()) {
            return;
        }
        LOG.warn(
                "[{}] stops shard [{}] although {} did not confirm that they have their queued requests back; those may be lost or reordered. Check the network to these nodes.",
                typeName,
                router.shard(),
                handBack.unconfirmedSenders());
        getContext().stop(getSelf());
    }

    private void prepareToLeave(PrepareToLeave request) {
        ownership.markLeaving();
        prepareHandOff(new Prepare(node.self(), 0, request.replyTo()));
        getTimers().cancel(Signal.TICK); // The hand-off can no longer time out.
    }

    private void prepareHandOff(Prepare prepare) {
        prepareRequests.removeIf(pending -> pending.replyTo().equals(prepare.replyTo()));
        prepareRequests.add(prepare);
        router.setHandOffInProgress(true);
        host.setQuiescing(true);
        getTimers().startTimerWithFixedDelay(Signal.TICK, Signal.TICK, TICK);
        applyOutputs(ownership.prepareHandOff(prepare.requester(), node.members(), System.nanoTime()));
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
        node.controlActorOf(output.to()).tell(request, getSelf());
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
        node.controlActorOf(output.to()).tell(message, getSelf());
    }

    private void applyOutputs(List<OwnershipOutput> outputs) {
        outputs.forEach(output -> output.dispatchTo(this));
        List<NodeId> unflushed = ownership.unflushedSenders();
        router.setUnflushedSenders(unflushed);
        if (!unflushed.isEmpty() && !getTimers().isTimerActive(Signal.REPEAT)) {
            getTimers().startSingleTimer(Signal.REPEAT, Signal.REPEAT, ShardingNode.HAND_OFF_REPEAT_INTERVAL);
        }
    }
}
