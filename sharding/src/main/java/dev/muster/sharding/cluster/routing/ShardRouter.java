package dev.muster.sharding.cluster.routing;

import dev.muster.entities.entity.Activation;
import dev.muster.entities.entity.SiblingWaits;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.observation.EntityStep;
import dev.muster.entities.foundation.request.Admission;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.PendingAsk;
import dev.muster.entities.foundation.request.ReceiverWait;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.entities.reference.EntityGateway;
import dev.muster.entities.shard.ShardHost;
import dev.muster.membership.NodeId;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.ShardView;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.cluster.handoff.HeldMessages;
import dev.muster.sharding.cluster.handoff.RouteOrder;
import dev.muster.sharding.cluster.handoff.RouteOutput;
import dev.muster.sharding.cluster.handoff.SenderWaits;
import dev.muster.sharding.cluster.handoff.ShardRoute;
import dev.muster.sharding.cluster.handoff.ShardStopper;
import dev.muster.sharding.cluster.placement.ShardId;
import dev.muster.sharding.cluster.routing.ControlMessage.DrainShard;
import dev.muster.sharding.cluster.routing.ControlMessage.LocateShard;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardLocated;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardReleased;
import dev.muster.sharding.cluster.transport.OutboundStreams;
import dev.muster.sharding.cluster.transport.StreamItem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Routes messages to the entities of one shard, whether they are sent from this node or arrive from another. Thread
 * safe.
 *
 * <p>A sender stays inside the {@link GracePeriodGate} from before it reads the target or the host until its message is
 * enqueued there. A thread that changes either field waits for a grace period, after which no sender can still be using
 * the old value.
 *
 * <p>The {@link ShardRoute}, the {@link RouteOrder} and the {@link SenderWaits} decide what is held. This object's lock
 * guards them and the held messages. User code never runs under the lock or
 * inside the gate.
 */
final class ShardRouter implements EntityGateway.Route, RouteOutput.Handler, ShardStopper.Siblings {
    static final Comparator<ShardRouter> BY_NAME =
            Comparator.comparing(ShardRouter::typeName).thenComparing(ShardRouter::shard);

    private static final long NO_HAND_OFF = Long.MIN_VALUE;

    private final EntityRegion region;
    private final GracefulLeave leave;
    private final ShardId shard;
    private final GracePeriodGate gate = new GracePeriodGate();
    private final ShardRoute route = new ShardRoute(ShardingNode.MAX_LOCATE_BACKOFF.toNanos());
    private final HeldMessages heldMessages;

    /** The routers through which the shard's entities have sent asks and tells on this node. */
    private final Set<ShardRouter> recipients = ConcurrentHashMap.newKeySet();

    /** The routers that have this one among their recipients. */
    private final Set<ShardRouter> senders = ConcurrentHashMap.newKeySet();

    /** The {@link RequestDelivery#senderStay} of the shard's entities, until the last of them has stopped. */
    private volatile int stay = RequestDelivery.NO_STAY;

    /** Replaced under the lock. */
    private volatile SenderWaits waits = SenderWaits.NONE;

    @GuardedBy("this")
    private final RouteOrder order;

    @GuardedBy("this")
    private final List<Watcher> watchers = new ArrayList<>(0);

    private record Watcher(Collection<SenderWaits.Wait> earlierWaits, Consumer<@Nullable NodeId> action) {}

    private final Target holdTarget = this::hold;
    private final Target localTarget = this::deliverLocally;
    private volatile Target target = holdTarget;
    private volatile @Nullable ShardHost host;
    /** The host whose entities are being stopped, from {@link #detachHost} until its owner actor has stopped. */
    private volatile @Nullable ShardHost stoppingHost;
    /**
     * A prepare request to pass to the owner actor once it starts. It is discarded if the coordinator's round has timed
     * out by then.
     */
    @GuardedBy("this")
    private ShardOwnerActor.@Nullable Prepare deferredPrepare;

    @GuardedBy("this")
    private long deferredSinceNanos;

    @GuardedBy("this")
    private long heldSinceNanos;

    /** The host whose owner actor has an unhandled {@code SIBLING_ASK} signal, so that no second one is sent. */
    @GuardedBy("this")
    private @Nullable ShardHost notifiedHost;

    /** The streams to the other node that the route was last opened to. They outlive that node's membership. */
    @GuardedBy("this")
    private @Nullable OutboundStreams lastStreams;

    private volatile long handOffStartNanos = NO_HAND_OFF;
    private volatile List<NodeId> unflushedSenders = List.of();

    /** The current destination of messages: the queue of held messages, the local shard or a remote owner. */
    @FunctionalInterface
    private interface Target {
        /** Returns null if the message was accepted, and otherwise the reason for rejecting it. */
        @Nullable
        String deliver(RequestDelivery delivery, boolean isAccepted);

        /**
         * Delivers a previously held message. It must not be rejected, because its sender already considers it sent.
         */
        default void deliverHeld(RequestDelivery delivery) {
            if (delivery.tryEndWaiting()) {
                deliver(delivery, true);
            }
        }
    }

    /** Sends messages to an owner on another node. */
    private record RemoteTarget(ShardRouter router, OutboundStreams streams, NodeId owner, long epoch)
            implements Target {
        @Override
        public @Nullable String deliver(RequestDelivery delivery, boolean isAccepted) {
            return streams.offer(router.shard.number(), epoch, delivery, isAccepted) ? null : describeFullQueue();
        }

        String describeFullQueue() {
            return "too many messages are queued for " + owner.address();
        }

        @Override
        public void deliverHeld(RequestDelivery delivery) {
            streams.sendHeld(router.shard.number(), epoch, delivery);
        }
    }

    ShardRouter(EntityRegion region, ShardId shard) {
        this.region = region;
        this.leave = region.node().gracefulLeave();
        this.shard = shard;
        this.order = new RouteOrder(region.node().self());
        this.heldMessages = region.newHeldMessages();
    }

    /** Returns the shard's local entities that have unacknowledged outbox messages. */
    Collection<UnansweredMessages> unansweredMessages() {
        ShardHost localHost = host;
        return localHost == null ? List.of() : localHost.unanswered();
    }

    ShardId shard() {
        return shard;
    }

    String typeName() {
        return region.typeContext().typeName();
    }

    @Override
    public int addSender(EntityName sender) {
        ShardRouter source = routerOf(sender);
        if (source == null) {
            return RequestDelivery.NO_STAY;
        }
        if (source.recipients.add(this)) {
            senders.add(source);
        }
        return source.stay;
    }

    /** Returns the stays that have sent requests to this shard, and have not ended. */
    List<Integer> presentStays() {
        return senders.stream().map(source -> source.stay).sorted().toList();
    }

    /** Returns the stay of the shard's entities, or if they are not here, a number that no later stay is below. */
    int currentOrNextStay() {
        int current = stay;
        return current == RequestDelivery.NO_STAY ? stayOf(region.node().nextEpoch()) : current;
    }

    private static int stayOf(long epoch) {
        return (int) (epoch % (RequestDelivery.ENDED_STAY - 1)) + 1;
    }

    SenderWaits.Source asSource() {
        return new SenderWaits.Source(typeName(), shard.number());
    }

    private @Nullable ShardRouter routerOf(EntityName entity) {
        EntityRegion ofType = region.node().gateway(entity.type());
        return ofType == null ? null : ofType.router(entity.id());
    }

    /** Starts holding the requests that could overtake those which another node still has. */
    synchronized void beginWait(SenderWaits.Wait wait, int firstStay) {
        waits = order.honors(wait) ? waits.with(wait, firstStay) : waits;
    }

    /** Releases those requests. The wait is removed last, so that a concurrent sender cannot overtake them. */
    synchronized void endWait(SenderWaits.Wait wait) {
        SenderWaits others = waits.without(wait);
        int heldBefore = heldMessages.size();
        heldMessages.endDelayUnless(delivery -> isDelayed(delivery, others));
        if (target != holdTarget) {
            heldMessages.drainTo(target::deliverHeld);
        } else if (heldMessages.size() > heldBefore) {
            reportSiblingAsk();
            onHeld(heldBefore == 0);
        }
        boolean mayOpenNow = waits.awaitsForwarder() && !others.awaitsForwarder();
        waits = others;
        updateRoute(() -> mayOpenNow ? route.repeatLocate() : List.of());
    }

    boolean awaitsSenders() {
        return !waits.isEmpty();
    }

    synchronized void beginOwnHandBack() {
        heldMessages.beginOwnHandBack();
    }

    synchronized void onForwardingStarted() {
        order.onForwardingStarted();
    }

    private boolean isDelayed(RequestDelivery delivery, SenderWaits current) {
        EntityName sender = delivery.sender();
        ShardRouter source = sender == null || current.isEmpty() ? null : routerOf(sender);
        return source != null && current.delays(source.asSource(), delivery.senderStay());
    }

    /** Ends the stay of the shard's entities, which must all have stopped, and returns the routers that they have used. */
    List<ShardRouter> takeRecipients() {
        stay = RequestDelivery.NO_STAY;
        List<ShardRouter> taken = new ArrayList<>(recipients);
        recipients.clear();
        taken.forEach(recipient -> recipient.senders.remove(this));
        return taken;
    }

    /** Returns the owner, unless requests are held, may be about to be handed back, or wait for one of these waits. */
    synchronized @Nullable NodeId settledOwner(Collection<SenderWaits.Wait> earlierWaits) {
        return handOffStartNanos == NO_HAND_OFF && !waits.containsAny(earlierWaits) ? owner() : null;
    }

    /**
     * Locates the shard, and passes its {@link #settledOwner} to an action, or null if it can get none. The action runs
     * under the lock, so what it sends to the owner directly follows the requests that were held.
     */
    synchronized void whenSettled(Collection<SenderWaits.Wait> earlierWaits, Consumer<@Nullable NodeId> action) {
        watchers.add(new Watcher(earlierWaits, action));
        region.addRouteWatchers(1);
        notifyWatchers();
    }

    @GuardedBy("this")
    private void notifyWatchers() {
        if (watchers.isEmpty()) {
            return;
        }
        boolean canSettle = leave.canDeliverTo(region);
        for (Watcher watcher : List.copyOf(watchers)) {
            NodeId owner = settledOwner(watcher.earlierWaits());
            if ((owner != null || !canSettle) && watchers.remove(watcher)) {
                region.addRouteWatchers(-1);
                watcher.action().accept(owner);
            }
        }
        if (!watchers.isEmpty() && target == holdTarget) {
            applyOutputs(route.onMessageHeld());
        }
    }

    private long nanoTime() {
        return region.node().nanoTime();
    }

    EntityRegion region() {
        return region;
    }

    /**
     * Sends a message from this node, or fails it as overloaded if there is no room for it.
     *
     * @param cachedActivation the local activation that received the previous message to the same entity, if any
     * @return the activation that received this message, or null if it was not delivered locally
     * @throws Overloaded if the message is a tell and was rejected
     */
    @Override
    public @Nullable Activation send(RequestDelivery delivery, @Nullable Activation cachedActivation) {
        return send(delivery, cachedActivation, false);
    }

    @Override
    public void requireRoomFromHandler(RequestDelivery tell, @Nullable Activation cachedActivation) {
        Target current = isDelayed(tell, waits) ? holdTarget : target;
        ShardHost localHost = current == localTarget ? host : null;
        if (localHost != null) {
            Activation activation = localHost.findOpenActivation(tell.entityId(), cachedActivation);
            Admission admission = localHost.admit(tell, activation);
            if (admission != Admission.ACCEPTED && !mayOverdraw(tell, localHost, activation)) {
                throw new Overloaded(localHost.refuse(tell, admission));
            }
        } else if (current instanceof RemoteTarget remote) {
            if (!remote.streams().admits(tell, leave.view().isLeaving())) {
                throw new Overloaded(failAsOverloaded(tell, remote.describeFullQueue()));
            }
        } else if (!hasRoomToHold(tell)) {
            region.entities().budget().recordRefusal(MemoryUse.UNSENT_REQUESTS);
            throw new Overloaded(
                    failAsOverloaded(tell, "its shard is moving, and held messages fill the memory budget"));
        }
    }

    @Override
    public boolean hasRoomFromHandler(RequestDelivery tell) {
        Target current = isDelayed(tell, waits) ? holdTarget : target;
        ShardHost localHost = current == localTarget ? host : null;
        if (localHost != null) {
            Activation activation = localHost.findOpenActivation(tell.entityId(), null);
            return localHost.admit(tell, activation) == Admission.ACCEPTED || mayOverdraw(tell, localHost, activation);
        }
        return current instanceof RemoteTarget remote
                ? remote.streams().admits(tell, leave.view().isLeaving())
                : hasRoomToHold(tell);
    }

    @Override
    public @Nullable ReceiverWait findWaitOfReceiver(RequestDelivery tell) {
        ShardHost localHost = target == localTarget ? host : null;
        Activation receiver = localHost == null ? null : localHost.findOpenActivation(tell.entityId(), null);
        return receiver == null ? null : receiver.receiverWait();
    }

    private boolean mayOverdraw(RequestDelivery tell, ShardHost localHost, @Nullable Activation receiver) {
        if (localHost.mayOverdraw(tell, receiver)) {
            return true;
        }
        EntityName name = tell.sender();
        ShardRouter source = name == null ? null : routerOf(name);
        ShardHost sourceHost = source == null ? null : source.host;
        Activation sender = name == null || sourceHost == null ? null : sourceHost.findOpenActivation(name.id(), null);
        return sender != null && sender.mayPassOn(tell, receiver);
    }

    private synchronized boolean hasRoomToHold(RequestDelivery tell) {
        return heldMessages.mayOverdraw(tell);
    }

    @Override
    public @Nullable Activation sendFromHandler(RequestDelivery delivery, @Nullable Activation cachedActivation) {
        return send(delivery, cachedActivation, delivery.replyTo().isOneWay());
    }

    private @Nullable Activation send(
            RequestDelivery delivery, @Nullable Activation cachedActivation, boolean isAccepted) {
        boolean isTell = delivery.replyTo().isOneWay();
        if (RequestObstacle.LOCAL_SHARD_WITHOUT_LEASE.letsWait(isTell)
                && target == localTarget
                && region.node().hasLostLease()) {
            closeLocalRoute(); // Here it can still go to another owner.
        }
        if (target == holdTarget && tryRefuseUnrouted(delivery)) {
            return null;
        }
        Activation activation = null;
        String rejectionReason = null;
        Admission admission = Admission.ACCEPTED;
        ShardHost localHost;
        boolean isAdmitted;
        int ticket = gate.enter();
        try {
            Target current = isDelayed(delivery, waits) ? holdTarget : target;
            localHost = current == localTarget ? host : null;
            isAdmitted = leave.admits(delivery, isAccepted);
            if (isAdmitted && localHost == null) {
                rejectionReason = current.deliver(delivery, isAccepted);
            } else if (isAdmitted && localHost != null) {
                region.recordDelivery(delivery.entityId(), shard);
                activation = localHost.findOpenActivation(delivery.entityId(), cachedActivation);
                admission = isAccepted ? Admission.ACCEPTED : localHost.admit(delivery, activation);
                if (admission == Admission.ACCEPTED) {
                    activation = localHost.deliver(delivery, activation);
                }
            }
        } finally {
            gate.exit(ticket);
        }
        if (!isAdmitted) {
            refuseWhileStopping(delivery);
            return null;
        }
        String refusal = null;
        if (rejectionReason != null) {
            refusal = failAsOverloaded(delivery, rejectionReason);
        } else if (localHost != null && admission != Admission.ACCEPTED) {
            refusal = localHost.refuse(delivery, admission);
        }
        if (refusal != null && delivery.replyTo().isOneWay()) {
            throw new Overloaded(refusal);
        }
        return activation;
    }

    /** Fails a request that has no route and may not wait for one, and returns whether it has. */
    private boolean tryRefuseUnrouted(RequestDelivery delivery) {
        RequestObstacle obstacle = whyUnrouted();
        if (obstacle.letsWait(delivery.isTell())) {
            return false;
        }
        if (obstacle == RequestObstacle.LOCAL_SHARD_WITHOUT_LEASE) {
            region.entities().rejector().rejectStartWithoutLease(delivery);
        } else {
            refuse(delivery, obstacle, delivery.label() + ": " + region.describeNoHost() + "; nothing was done");
        }
        return true;
    }

    private RequestObstacle whyUnrouted() {
        if (host != null && region.node().hasLostLease()) {
            return RequestObstacle.LOCAL_SHARD_WITHOUT_LEASE;
        }
        return region.hasNoHost() ? RequestObstacle.NO_HOST : RequestObstacle.OWNER_NOT_LOCATED;
    }

    /** An outbox message or a poll is left unanswered, because a failure would only make its sender repeat it. */
    private static void refuseWhileStopping(RequestDelivery delivery) {
        String text = delivery.label() + ": this node is stopping, and accepts no new requests; nothing was done";
        if (delivery.replyTo().isOneWay()) {
            throw new NotOwner(text);
        }
        if (delivery.isFromCaller()) {
            delivery.replyTo().fail(ReplyStatus.NOT_OWNER, text);
        }
    }

    /** Holds messages until the shard has been located again, which on this node needs a lease. */
    private synchronized void closeLocalRoute() {
        ShardHost current = host;
        if (target == localTarget && current != null) {
            applyOutputs(route.onShardReleased(region.node().self(), current.epoch()));
        }
    }

    /**
     * Delivers a message from another node. If this node no longer owns the shard in the given ownership epoch, fails
     * the message and repeats the release, which its sender has missed.
     */
    Admission deliverFromRemote(NodeId from, RequestDelivery delivery, long epoch) {
        int ticket = gate.enter();
        try {
            ShardHost localHost = host;
            if (localHost != null && localHost.epoch() == epoch) {
                region.recordDelivery(delivery.entityId(), shard);
                return localHost.deliverFromRemote(delivery);
            }
        } finally {
            gate.exit(ticket);
        }
        region.node().counters().misroutedRequests.increment();
        ShardReleased released = new ShardReleased(
                delivery.entityType(), shard.number(), region.node().self(), epoch);
        region.node().controlActorOf(from).tell(released, ActorRef.noSender());
        refuse(
                delivery,
                RequestObstacle.MISROUTED,
                delivery.label() + " moved to another node before it received this request; nothing was done");
        return Admission.ACCEPTED;
    }

    /** Returns whether a request would be admitted now. A shard that is not hosted here has no reason to pause it. */
    Admission admit(RequestDelivery delivery) {
        ShardHost current = host;
        return current == null
                ? Admission.ACCEPTED
                : current.admit(delivery, current.findOpenActivation(delivery.entityId(), null));
    }

    /** Holds a request that the shard's previous owner has not handled, ahead of those that were never sent. */
    synchronized void takeBack(NodeId formerOwner, long epoch, RequestDelivery delivery) {
        leave.onRequestTakenBack(delivery);
        applyOutputs(route.onHandedBack(formerOwner, epoch));
        if (target != holdTarget) {
            region.asks().idempotentCalls().renewing(target::deliverHeld).accept(delivery);
            return;
        }
        heldMessages.addHandedBack(delivery);
        onHeld(heldMessages.size() == 1);
    }

    @GuardedBy("this")
    private void onHeld(boolean isFirst) {
        if (isFirst) {
            heldSinceNanos = nanoTime();
        }
        region.onMessageHeld();
        applyOutputs(route.onMessageHeld());
    }

    /** Holds a request that had not been sent when its node was removed, unless later ones have gone elsewhere. */
    void onUnsentRequest(NodeId removed, long epoch, RequestDelivery delivery) {
        RequestObstacle obstacle;
        synchronized (this) {
            obstacle = order.obstacleOfUnsent(removed);
            if (obstacle.fateOf(delivery.isTell()) == RequestObstacle.Fate.MOVES) {
                takeBack(removed, epoch, delivery);
                return;
            }
        }
        String text = delivery.label() + " was on " + removed.address()
                + ", which left the cluster before this request was sent; nothing was done";
        region.asks().threads().executor().execute(() -> refuse(delivery, obstacle, text));
    }

    private void refuse(RequestDelivery delivery, RequestObstacle obstacle, String text) {
        assert obstacle.fateOf(delivery.isTell()) == RequestObstacle.Fate.REFUSED : obstacle;
        if (delivery.replyTo().isOneWay()) {
            region.tellReplyTo().recordDropped(text);
        }
        delivery.replyTo().fail(ReplyStatus.NOT_OWNER, text);
    }

    /** Passes a sender's confirmation that it has its requests back to the owner actor. */
    void onHandBackConfirmed(NodeId from, int stream, long epoch) {
        ShardHost stopping = stoppingHost;
        if (stopping != null && stopping.epoch() == epoch) {
            stopping.ownerActor().tell(new ShardOwnerActor.HandBackConfirmed(from, stream), ActorRef.noSender());
        }
    }

    /**
     * Handles the reply to a locate request. A reply from this node's own owner actor is ignored if that actor has
     * stopped since, or if held tells wait for the node's lease. Any reply is ignored while requests to the former
     * owner have not been sent or returned, because they would be overtaken. The request is then repeated.
     */
    synchronized void onShardLocated(ShardLocated located) {
        ShardHost localHost = host;
        boolean isStale = located.owner().equals(region.node().self())
                && (localHost == null
                        || localHost.epoch() != located.epoch()
                        || (region.node().hasLostLease() && heldMessages.tellCount() > 0));
        if (isStale) {
            route.onLocateRefused(located.attempt(), nanoTime());
            return;
        }
        OutboundStreams last = lastStreams;
        applyOutputs(order.beforeOpening(located.owner(), former -> last != null && last.queuedCount() > 0));
        if (order.mayOpen(
                located.owner(),
                waits,
                former -> last != null && last.queuedCount() > 0 && last.hasUnsentFlush(typeName(), shard.number()))) {
            updateRoute(() -> route.onShardLocated(located.attempt(), located.owner(), located.epoch()));
        } else {
            route.onLocateRefused(located.attempt(), nanoTime());
        }
    }

    /** Called when the shard has a new home, or when messages to or from a node were lost. */
    void onLoss(Predicate<NodeId> isAffected) {
        updateRoute(() -> route.onLoss(isAffected));
    }

    void repeatLocate() {
        updateRoute(route::repeatLocate);
    }

    synchronized long unansweredAttempt() {
        return route.unansweredAttempt();
    }

    /** Returns the nodes that have not answered the drain request of the shard's owner actor on this node. */
    List<NodeId> unflushedSenders() {
        return unflushedSenders;
    }

    void repeatDrainRequest(NodeId sender) {
        ShardHost current = host;
        if (current != null && unflushedSenders.contains(sender)) {
            current.ownerActor().tell(new ShardOwnerActor.RepeatDrain(sender), ActorRef.noSender());
        }
    }

    void onDrainRequest(DrainShard request) {
        updateRoute(() -> route.onDrainRequest(request.owner(), request.epoch(), request.round()));
    }

    /** Called when all senders that used the route before it closed have left the gate. */
    void onGracePeriodElapsed(long gracePeriodId) {
        updateRoute(() -> route.onGracePeriodElapsed(gracePeriodId, nanoTime()));
    }

    void onShardReleased(ShardReleased released) {
        updateRoute(() -> route.onShardReleased(released.owner(), released.epoch()));
    }

    /** Passes a node's flush marker to the owner actor, if it belongs to the current ownership epoch. */
    void onFlushMarker(NodeId from, int stream, StreamItem.FlushMarker marker) {
        ShardHost current = host;
        if (current != null && current.epoch() == marker.epoch()) {
            current.ownerActor().tell(new ShardOwnerActor.StreamFlushed(from, stream, marker), ActorRef.noSender());
        }
    }

    /** Runs {@code action} once no sender can still be using a target that has been replaced by now. */
    void afterGracePeriod(Runnable action) {
        gate.afterGracePeriod(action);
    }

    void onMemberRemoved(NodeId node) {
        updateRoute(() -> route.onMemberRemoved(node));
        ShardHost current = servingOrStoppingHost();
        if (current != null) {
            current.ownerActor().tell(new ShardOwnerActor.MemberRemoved(node), ActorRef.noSender());
        }
    }

    /** Discards held messages whose asks have finished, and ends the route's wait if it is over. */
    void tick(long nowNanos) {
        updateRoute(() -> {
            if (heldMessages.isEmpty() && watchers.isEmpty()) {
                return List.of();
            }
            heldMessages.removeFinished();
            return heldMessages.isEmpty() && watchers.isEmpty() ? route.onHeldQueueEmptied() : route.tick(nowNanos);
        });
    }

    /** Called when the shard starts on this node. */
    synchronized void attachHost(ShardHost started) {
        host = started;
        stay = stayOf(started.epoch());
        if (deferredPrepare != null
                && nanoTime() - deferredSinceNanos
                        < HandOffCoordinator.roundTimeout(region.node().deadlines())
                                .toNanos()) {
            started.ownerActor().tell(deferredPrepare, ActorRef.noSender());
        }
        deferredPrepare = null;
    }

    /** Asks the owner actor to quiesce the shard. An unused shard has no owner actor yet, so one is started first. */
    synchronized void prepareHandOff(ShardOwnerActor.Prepare prepare) {
        ShardHost current = host;
        if (current != null) {
            current.ownerActor().tell(prepare, ActorRef.noSender());
        } else {
            deferredPrepare = prepare;
            deferredSinceNanos = nanoTime();
            region.pekkoRegion().tell(new ShardOwnerActor.Start(shard.number()), ActorRef.noSender());
        }
    }

    /** Stops delivering to the shard's local entities. Senders that are inside the gate may still reach them. */
    void detachHost(ShardHost stopping) {
        updateRoute(() -> {
            if (host == stopping) {
                stoppingHost = stopping;
                host = null;
                unflushedSenders = List.of();
            }
            return route.onShardReleased(region.node().self(), stopping.epoch());
        });
    }

    @Override
    public List<RequestDelivery> pendingSiblingAsks() {
        return region.asks().pendingRequestsOfEntities().stream()
                .filter(ask -> ask.entityType().equals(typeName()) && region.router(ask.entityId()) == this)
                .toList();
    }

    @Override
    public @Nullable Activation findInOtherShard(EntityName entity) {
        ShardRouter other = routerOf(entity);
        ShardHost local = other == null || other == this ? null : other.servingOrStoppingHost();
        return local == null ? null : local.findActivation(entity.id());
    }

    private @Nullable ShardHost servingOrStoppingHost() {
        ShardHost serving = host;
        return serving == null ? stoppingHost : serving;
    }

    /** Returns the sender and recipient of each held ask from an entity, and rearms the {@code SIBLING_ASK} signal. */
    @Override
    public synchronized Set<SiblingWaits.Pair> askingSiblings() {
        notifiedHost = null;
        return heldMessages.askingSiblings();
    }

    @Override
    public synchronized void deliverToSiblings(ShardHost local, Set<SiblingWaits.Pair> pairs) {
        local.deliverToSiblings(heldMessages.take(pairs));
    }

    synchronized boolean mayHandBack(RequestDelivery queued, SiblingWaits waits) {
        return heldMessages.mayHandBack(queued, waits);
    }

    @GuardedBy("this")
    private void reportSiblingAsk() {
        ShardHost local = servingOrStoppingHost();
        if (local != null && local != notifiedHost) {
            notifiedHost = local;
            local.ownerActor().tell(ShardOwnerActor.Signal.SIBLING_ASK, ActorRef.noSender());
        }
    }

    synchronized long heldTellCount() {
        return heldMessages.tellCount();
    }

    synchronized boolean holdsAny(Predicate<RequestDelivery> condition) {
        return heldMessages.stream().anyMatch(condition);
    }

    /** Like {@link #hasActiveEntities}, but includes those of a shard that is stopping. */
    boolean hasRunningEntities() {
        ShardHost current = servingOrStoppingHost();
        return current != null && !current.activations().isEmpty();
    }

    boolean isActive(String entityId) {
        ShardHost current = servingOrStoppingHost();
        return current != null && current.findActivation(entityId) != null;
    }

    boolean isHosted() {
        return host != null;
    }

    /** Returns whether any of the shard's entities is in memory on this node. */
    boolean hasActiveEntities() {
        ShardHost current = host;
        return current != null && !current.activations().isEmpty();
    }

    /**
     * Describes where a request that has not left this node is waiting, as a clause for a timeout message. Returns an
     * empty string if that is unknown.
     */
    String describeProgress(PendingAsk<?> ask, @Nullable NodeId owner) {
        if (owner != null) {
            ShardHost current = host;
            if (current != null) {
                return current.describeProgress(ask.entityId());
            }
            return ask.outcomeAfterExpiry() == RequestOutcome.NOT_APPLIED
                    ? "it was not sent, because that node has not acknowledged or accepted earlier requests"
                    : "";
        }
        if (region.hasNoHost()) {
            return region.describeNoHost();
        }
        synchronized (this) {
            long millis = Duration.ofNanos(nanoTime() - heldSinceNanos).toMillis();
            return heldMessages.isEmpty()
                    ? ""
                    : heldMessages.size() + " requests have waited for it for up to " + millis + " ms";
        }
    }

    /** Returns this node's view of the shard, for diagnostics. */
    ShardView view(double messagesPerSecond) {
        ShardHost current = host;
        int waiting;
        synchronized (this) {
            waiting = heldMessages.size();
        }
        return new ShardView(
                shard.number(),
                owner(),
                current == null ? 0 : current.epoch(),
                current == null ? 0 : current.activations().size(),
                messagesPerSecond,
                waiting,
                handOffStartNanos == NO_HAND_OFF ? null : Duration.ofNanos(nanoTime() - handOffStartNanos),
                unflushedSenders);
    }

    /** Starts timing a hand-off, or records that it was abandoned. */
    synchronized void setHandOffInProgress(boolean isInProgress) {
        if (!isInProgress) {
            recordHandOffResult(EntityStep.Result.TIMEOUT);
        } else if (handOffStartNanos == NO_HAND_OFF) {
            handOffStartNanos = nanoTime();
        }
    }

    /** Called after the last entity and the owner actor have stopped. */
    synchronized void onShardStopped() {
        notifiedHost = null;
        stoppingHost = null;
        recordHandOffResult(EntityStep.Result.SUCCESS);
    }

    @GuardedBy("this")
    private void recordHandOffResult(EntityStep.Result result) {
        if (handOffStartNanos != NO_HAND_OFF) {
            region.observer().recordHandOff(result, nanoTime() - handOffStartNanos);
            handOffStartNanos = NO_HAND_OFF;
            notifyWatchers();
        }
    }

    void setUnflushedSenders(List<NodeId> senders) {
        unflushedSenders = senders;
        if (!senders.isEmpty()) {
            region.node().repeats().onDrainSent(this);
        }
    }

    /** Returns the node that messages currently go to, or null while they are being held. */
    @Nullable
    NodeId owner() {
        Target current = target;
        if (current == localTarget) {
            return region.node().self();
        }
        return current instanceof RemoteTarget remote ? remote.owner() : null;
    }

    @Override
    public synchronized void sendLocateRequest(RouteOutput.Locate output) {
        LocateShard locate = new LocateShard(
                typeName(), shard.number(), output.attempt(), region.node().self());
        region.node().repeats().onLocateSent(this);
        region.node()
                .locatorFor(region)
                .ifPresentOrElse(
                        locator -> locator.tell(locate, ActorRef.noSender()),
                        () -> route.onLocateRefused(output.attempt(), nanoTime()));
    }

    @Override
    public synchronized void openRoute(RouteOutput.Open output) {
        Target next = output.owner().equals(region.node().self())
                ? localTarget
                : new RemoteTarget(this, region.node().streamsTo(output.owner()), output.owner(), output.epoch());
        heldMessages.drainTo(next::deliverHeld);
        target = next;
        lastStreams = next instanceof RemoteTarget remote ? remote.streams() : null;
        order.onOpened(output);
    }

    @Override
    public void closeRoute(RouteOutput.Close output) {
        target = holdTarget;
        gate.afterGracePeriod(() -> region.node()
                .controlActor()
                .tell(new ShardControlActor.GracePeriodElapsed(this, output.gracePeriodId()), ActorRef.noSender()));
    }

    @Override
    public synchronized void flushStreams(RouteOutput.Flush output) {
        order.onFlushed(output);
        StreamItem.FlushMarker marker =
                new StreamItem.FlushMarker(typeName(), shard.number(), output.epoch(), output.round(), presentStays());
        if (output.owner().equals(region.node().self())) {
            onFlushMarker(output.owner(), 0, marker);
        } else {
            region.node().streamsTo(output.owner()).flush(marker);
        }
    }

    private @Nullable String hold(RequestDelivery delivery, boolean isAccepted) {
        synchronized (this) {
            boolean isDelayed = isDelayed(delivery, waits);
            if (target != holdTarget && !isDelayed) {
                return target.deliver(delivery, isAccepted);
            }
            if (!heldMessages.offer(delivery, isAccepted, isDelayed)) {
                if (isDelayed) {
                    return "the sender has just moved, and its held messages fill their share of the memory budget";
                }
                return region.hasNoHost()
                        ? region.describeNoHost() + "; the limit of held messages is reached"
                        : "the owner of shard " + shard
                                + " is not known yet, and the limit of held messages is reached";
            }
            if (isDelayed) {
                return null;
            }
            if (HeldMessages.isSiblingAsk(delivery)) {
                reportSiblingAsk();
            }
            onHeld(heldMessages.size() == 1);
            return null;
        }
    }

    /**
     * If the shard has stopped on this node, the message is held until the shard has been started again, here or
     * elsewhere.
     */
    private @Nullable String deliverLocally(RequestDelivery delivery, boolean isAccepted) {
        ShardHost localHost = host;
        if (localHost == null) {
            return hold(delivery, isAccepted);
        }
        region.recordDelivery(delivery.entityId(), shard);
        localHost.deliver(delivery);
        return null;
    }

    private synchronized void updateRoute(Supplier<List<RouteOutput>> input) {
        applyOutputs(input.get());
        notifyWatchers();
    }

    private void applyOutputs(List<RouteOutput> outputs) {
        outputs.forEach(output -> output.dispatchTo(this));
    }

    /** Fails the delivery and returns the error message. */
    private String failAsOverloaded(RequestDelivery delivery, String reason) {
        String message = delivery.label() + ": " + reason + "; nothing was done";
        region.node().counters().overloads.increment();
        delivery.replyTo().fail(ReplyStatus.OVERLOADED, message);
        return message;
    }
}
