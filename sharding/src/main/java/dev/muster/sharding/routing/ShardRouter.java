package dev.muster.sharding.routing;

import dev.muster.membership.NodeId;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.ShardView;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.entity.Activation;
import dev.muster.sharding.entity.ShardHost;
import dev.muster.sharding.observation.EntityStep;
import dev.muster.sharding.placement.ShardId;
import dev.muster.sharding.request.ReplyStatus;
import dev.muster.sharding.request.RequestDelivery;
import dev.muster.sharding.routing.ControlMessage.DrainShard;
import dev.muster.sharding.routing.ControlMessage.LocateShard;
import dev.muster.sharding.routing.ControlMessage.ShardLocated;
import dev.muster.sharding.routing.ControlMessage.ShardReleased;
import dev.muster.sharding.transport.OutboundStreams;
import dev.muster.sharding.transport.StreamItem;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * One shard as this node sees it: the way of a message to an entity of it, sent here or arriving here. Thread safe.
 *
 * <p>Whoever sends is inside the {@link GracePeriodGate} from before they look at the target or the host until the message is where that look
 * has sent it. Whoever changes one of these waits until all who may have seen the old value have left.
 *
 * <p>The lock of this object covers the route and the held messages. No code of a user runs under it or inside the gate.
 */
final class ShardRouter implements RouteOutput.Handler {
    private static final long NO_HAND_OFF = Long.MIN_VALUE;

    private final EntityRegion region;
    private final ShardId shard;
    private final GracePeriodGate gate = new GracePeriodGate();
    private final ShardRoute route = new ShardRoute(ShardingNode.MAX_LOCATE_BACKOFF.toNanos());
    private final Queue<RequestDelivery> heldMessages = new ArrayDeque<>();
    private final Target holdTarget = this::hold;
    private final Target localTarget = this::deliverLocally;
    private volatile Target target = holdTarget;
    private volatile @Nullable ShardHost host;
    /** What the owner actor is to do once it has started, unless that takes so long that nobody wants it any more. */
    private ShardOwnerActor.@Nullable Prepare deferredPrepare;

    private long deferredSinceNanos;
    private long heldSinceNanos;
    private volatile long handOffStartNanos = NO_HAND_OFF;
    private volatile List<NodeId> unflushedSenders = List.of();

    /** What becomes of a message that is sent now. */
    @FunctionalInterface
    private interface Target {
        /** Takes the message and returns null, or refuses it and returns why. */
        @Nullable
        String deliver(RequestDelivery delivery);

        /** Takes a message that has waited here, in any case: its sender believes it to be on its way. */
        default void deliverHeld(RequestDelivery delivery) {
            deliver(delivery);
        }
    }

    /** The owner is another node. */
    private record RemoteTarget(ShardRouter router, OutboundStreams streams, NodeId owner, long epoch)
            implements Target {
        @Override
        public @Nullable String deliver(RequestDelivery delivery) {
            return streams.offer(router.shard.number(), epoch, delivery)
                    ? null
                    : "too many messages are queued for " + owner.address();
        }

        @Override
        public void deliverHeld(RequestDelivery delivery) {
            streams.sendHeld(router.shard.number(), epoch, delivery);
        }
    }

    ShardRouter(EntityRegion region, ShardId shard) {
        this.region = region;
        this.shard = shard;
    }

    /** Its entities in the memory of this node. */
    Collection<UnansweredMessages> unansweredMessages() {
        ShardHost localHost = host;
        return localHost == null ? List.of() : localHost.unanswered();
    }

    ShardId shard() {
        return shard;
    }

    EntityRegion region() {
        return region;
    }

    /**
     * Sends a message of this node on its way, or answers it with why not.
     *
     * @throws Overloaded when it could not be sent and has nobody to answer
     * @param cachedActivation where the last message to the same entity went, if that was on this node
     * @return where this one went, if that is on this node
     */
    @Nullable
    Activation send(RequestDelivery delivery, @Nullable Activation cachedActivation) {
        Activation activation = null;
        String rejectionReason = null;
        int ticket = gate.enter();
        try {
            Target current = target;
            ShardHost localHost = current == localTarget ? host : null;
            if (localHost == null) {
                rejectionReason = current.deliver(delivery);
            } else {
                region.recordDelivery(delivery.entityId(), shard);
                activation = cachedActivation != null && cachedActivation.deliver(delivery)
                        ? cachedActivation
                        : localHost.deliver(delivery);
            }
        } finally {
            gate.exit(ticket);
        }
        if (rejectionReason != null) {
            String message = failAsOverloaded(delivery, rejectionReason);
            if (delivery.replyTo().isOneWay()) {
                throw new Overloaded(message);
            }
        }
        return activation;
    }

    /** A message of another node, sent to the ownership epoch {@code epoch}. */
    void deliverFromRemote(RequestDelivery delivery, long epoch) {
        int ticket = gate.enter();
        try {
            ShardHost localHost = host;
            if (localHost != null && localHost.epoch() == epoch) {
                region.recordDelivery(delivery.entityId(), shard);
                localHost.deliver(delivery);
                return;
            }
        } finally {
            gate.exit(ticket);
        }
        region.node().counters().misroutedRequests.increment();
        delivery.replyTo()
                .fail(
                        ReplyStatus.NOT_OWNER,
                        delivery.label() + " moved to another node before it received this request; nothing was done");
    }

    /** The owner actor answers where the shard is. The answer of this node's own owner actor is void when that has stopped since. */
    void onShardLocated(ShardLocated located) {
        updateRoute(() -> {
            ShardHost localHost = host;
            boolean isStale = located.owner().equals(region.node().self())
                    && (localHost == null || localHost.epoch() != located.epoch());
            return isStale ? List.of() : route.onShardLocated(located.attempt(), located.owner(), located.epoch());
        });
    }

    /** The owner is about to hand the shard off. */
    void onDrainRequest(DrainShard request) {
        updateRoute(() -> route.onDrainRequest(request.owner(), request.epoch(), request.round()));
    }

    /** Everybody who sent by the route before it was shut has left the gate. */
    void onGracePeriodElapsed(long gracePeriodId) {
        updateRoute(() -> route.onGracePeriodElapsed(gracePeriodId, System.nanoTime()));
    }

    /** The owner has handed the shard off. */
    void onShardReleased(ShardReleased released) {
        updateRoute(() -> route.onShardReleased(released.owner(), released.epoch(), System.nanoTime()));
    }

    /** A node has sent all that it will send in an ownership epoch, on one stream. */
    void onFlushMarker(NodeId from, int stream, StreamItem.FlushMarker marker) {
        ShardHost current = host;
        if (current != null && current.epoch() == marker.epoch()) {
            current.ownerActor()
                    .tell(new ShardOwnerActor.StreamFlushed(from, stream, marker.round()), ActorRef.noSender());
        }
    }

    /** A node is not a member any more. */
    void onMemberRemoved(NodeId node) {
        updateRoute(() -> route.onMemberRemoved(node, System.nanoTime()));
        ShardHost current = host;
        if (current != null) {
            current.ownerActor().tell(new ShardOwnerActor.MemberRemoved(node), ActorRef.noSender());
        }
    }

    /** Time has passed: lets go of what nobody waits for any more, and asks again. */
    void tick(long nowNanos) {
        updateRoute(() -> {
            if (heldMessages.isEmpty()) {
                return List.of();
            }
            int before = heldMessages.size();
            heldMessages.removeIf(delivery -> delivery.replyTo().isFinished());
            region.heldMessagePermits().release(before - heldMessages.size());
            return heldMessages.isEmpty() ? route.onHeldQueueEmptied() : route.tick(nowNanos);
        });
    }

    /** The shard starts on this node. */
    synchronized void attachHost(ShardHost started) {
        host = started;
        if (deferredPrepare != null
                && System.nanoTime() - deferredSinceNanos < HandOffCoordinator.ROUND_TIMEOUT.toNanos()) {
            started.ownerActor().tell(deferredPrepare, ActorRef.noSender());
        }
        deferredPrepare = null;
    }

    /** Has the shard brought to rest by its owner actor; a shard that has not been used yet has none, so it is started. */
    synchronized void prepareHandOff(ShardOwnerActor.Prepare prepare) {
        ShardHost current = host;
        if (current != null) {
            current.ownerActor().tell(prepare, ActorRef.noSender());
        } else {
            deferredPrepare = prepare;
            deferredSinceNanos = System.nanoTime();
            region.pekkoRegion().tell(new ShardOwnerActor.Start(shard.number()), ActorRef.noSender());
        }
    }

    /** The shard stops on this node: nothing gets to its entities any more, and when nobody is on the way to them, its owner actor learns it. */
    void detachHost(ShardHost stopping) {
        updateRoute(() -> {
            if (host == stopping) {
                host = null;
                unflushedSenders = List.of();
            }
            return route.onShardReleased(region.node().self(), stopping.epoch(), System.nanoTime());
        });
        gate.afterGracePeriod(
                () -> stopping.ownerActor().tell(ShardOwnerActor.SendersDrained.INSTANCE, ActorRef.noSender()));
    }

    boolean isHosted() {
        return host != null;
    }

    /** The shard's owner actor, while this node hosts it. */
    @Nullable
    ActorRef ownerActor() {
        ShardHost current = host;
        return current == null ? null : current.ownerActor();
    }

    /** What becomes of a request that has not left this node, as a clause; empty when nothing is known. */
    String describeProgress(String entityId, @Nullable NodeId owner) {
        if (owner != null) {
            ShardHost current = host;
            return current == null ? "" : current.describeProgress(entityId);
        }
        synchronized (this) {
            long millis = Duration.ofNanos(System.nanoTime() - heldSinceNanos).toMillis();
            return heldMessages.isEmpty()
                    ? ""
                    : heldMessages.size() + " requests have waited for it for up to " + millis + " ms";
        }
    }

    /** What is known of the shard here. */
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
                handOffStartNanos == NO_HAND_OFF ? null : Duration.ofNanos(System.nanoTime() - handOffStartNanos),
                unflushedSenders);
    }

    /** The owner actor begins to hand the shard off, or gives that up. */
    void setHandOffInProgress(boolean isInProgress) {
        if (!isInProgress) {
            recordHandOffResult(EntityStep.Result.TIMEOUT);
        } else if (handOffStartNanos == NO_HAND_OFF) {
            handOffStartNanos = System.nanoTime();
        }
    }

    /** The last entity has left, and the owner actor has ended. */
    void onShardStopped() {
        recordHandOffResult(EntityStep.Result.SUCCESS);
    }

    private void recordHandOffResult(EntityStep.Result result) {
        if (handOffStartNanos != NO_HAND_OFF) {
            region.observer().recordHandOff(result, System.nanoTime() - handOffStartNanos);
            handOffStartNanos = NO_HAND_OFF;
        }
    }

    /** For whose messages the hand-off waits. */
    void setUnflushedSenders(List<NodeId> senders) {
        unflushedSenders = senders;
    }

    /** The owner that messages go to now; none while they are held. */
    @Nullable
    NodeId owner() {
        Target current = target;
        if (current == localTarget) {
            return region.node().self();
        }
        return current instanceof RemoteTarget remote ? remote.owner() : null;
    }

    @Override
    public void sendLocateRequest(RouteOutput.Locate output) {
        LocateShard locate = new LocateShard(
                region.typeContext().typeName(),
                shard.number(),
                output.attempt(),
                region.node().self());
        region.node().locatorFor(region).tell(locate, ActorRef.noSender());
    }

    @Override
    public void openRoute(RouteOutput.Open output) {
        Target next = output.owner().equals(region.node().self())
                ? localTarget
                : new RemoteTarget(this, region.node().streamsTo(output.owner()), output.owner(), output.epoch());
        region.heldMessagePermits().release(heldMessages.size());
        for (RequestDelivery delivery = heldMessages.poll(); delivery != null; delivery = heldMessages.poll()) {
            next.deliverHeld(delivery);
        }
        target = next;
    }

    @Override
    public void closeRoute(RouteOutput.Close output) {
        target = holdTarget;
        gate.afterGracePeriod(() -> region.node()
                .controlActor()
                .tell(new ShardControlActor.GracePeriodElapsed(this, output.gracePeriodId()), ActorRef.noSender()));
    }

    @Override
    public void flushStreams(RouteOutput.Flush output) {
        String type = region.typeContext().typeName();
        if (output.owner().equals(region.node().self())) {
            onFlushMarker(
                    output.owner(),
                    0,
                    new StreamItem.FlushMarker(type, shard.number(), output.epoch(), output.round()));
        } else {
            region.node().streamsTo(output.owner()).flush(type, shard.number(), output.epoch(), output.round());
        }
    }

    private @Nullable String hold(RequestDelivery delivery) {
        synchronized (this) {
            if (target != holdTarget) {
                return target.deliver(delivery);
            }
            if (!region.heldMessagePermits().tryAcquire()) {
                return "the owner of shard " + shard + " is not known yet, and the limit of held messages is reached";
            }
            if (heldMessages.isEmpty()) {
                heldSinceNanos = System.nanoTime();
            }
            heldMessages.add(delivery);
            applyOutputs(route.onMessageHeld(System.nanoTime()));
            return null;
        }
    }

    /** Delivers on this node. When the shard has stopped here, the message is held until another node, or this one, has started the shard. */
    private @Nullable String deliverLocally(RequestDelivery delivery) {
        ShardHost localHost = host;
        if (localHost == null) {
            return hold(delivery);
        }
        region.recordDelivery(delivery.entityId(), shard);
        localHost.deliver(delivery);
        return null;
    }

    private synchronized void updateRoute(Supplier<List<RouteOutput>> input) {
        applyOutputs(input.get());
    }

    private void applyOutputs(List<RouteOutput> outputs) {
        outputs.forEach(output -> output.dispatchTo(this));
    }

    /** Answers that a message could not be sent; returns the answer. */
    private String failAsOverloaded(RequestDelivery delivery, String reason) {
        String message = delivery.label() + ": " + reason + "; nothing was done";
        region.node().counters().overloads.increment();
        delivery.replyTo().fail(ReplyStatus.OVERLOADED, message);
        return message;
    }
}
