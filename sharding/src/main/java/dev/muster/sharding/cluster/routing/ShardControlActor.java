package dev.muster.sharding.cluster.routing;

import dev.muster.membership.connection.MessagesLost;
import dev.muster.sharding.cluster.placement.ConsistentHashAllocation;
import dev.muster.sharding.cluster.routing.ControlMessage.DrainShard;
import dev.muster.sharding.cluster.routing.ControlMessage.ForgetHomes;
import dev.muster.sharding.cluster.routing.ControlMessage.HandOffPrepared;
import dev.muster.sharding.cluster.routing.ControlMessage.HandOffWithdrawn;
import dev.muster.sharding.cluster.routing.ControlMessage.LoadReported;
import dev.muster.sharding.cluster.routing.ControlMessage.LocateShard;
import dev.muster.sharding.cluster.routing.ControlMessage.OwnerNotice;
import dev.muster.sharding.cluster.routing.ControlMessage.OwnerNotices;
import dev.muster.sharding.cluster.routing.ControlMessage.PrepareHandOff;
import dev.muster.sharding.cluster.routing.ControlMessage.QueryLoad;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardLocated;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardReleased;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardsMoved;
import dev.muster.sharding.cluster.transport.StreamTransport;
import dev.muster.sharding.pekko.ShardHomes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.ClusterEvent.MemberDowned;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.apache.pekko.cluster.ClusterEvent.MemberUp;

/**
 * Dispatches shard control messages and membership events to the routers and hand-off coordinators of this node. Each
 * node has one, at a well-known actor path. The protocol decisions are made by {@code ShardRoute} and
 * {@code OwnershipEpoch}.
 */
final class ShardControlActor extends AbstractActorWithTimers {
    static final String NAME = "muster-sharding";
    private static final Duration TICK_INTERVAL = Duration.ofMillis(250);

    private final ShardingNode node;
    /**
     * The removed members whose unsent requests are not back in their routers yet. No route opens meanwhile, because
     * later requests would overtake them.
     */
    private int pendingRemovals;

    private final List<ShardLocated> deferredLocations = new ArrayList<>();

    /**
     * Signals that all senders that used a route before it closed have left the gate. The thread that detects this may
     * hold a lock, so it only sends this message.
     */
    record GracePeriodElapsed(ShardRouter router, long gracePeriodId) implements NoSerializationVerificationNeeded {}

    private enum RemovalFinished implements NoSerializationVerificationNeeded {
        INSTANCE
    }

    private enum Timer implements NoSerializationVerificationNeeded {
        TICK
    }

    private ShardControlActor(ShardingNode node) {
        this.node = node;
    }

    static ActorRef start(ShardingNode node) {
        Props props = Props.create(ShardControlActor.class, () -> new ShardControlActor(node))
                .withDispatcher(StreamTransport.DISPATCHER);
        return node.transport().endpoint().startActor(props, NAME);
    }

    @Override
    public void preStart() {
        node.cluster().subscribe(getSelf());
        getTimers().startTimerWithFixedDelay(Timer.TICK, Timer.TICK, TICK_INTERVAL);
    }

    @Override
    public void postStop() {
        node.cluster().unsubscribe(getSelf());
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(ShardLocated.class, located -> {
                    if (node.sharesShardsWith(located.owner(), located.type())) {
                        deferredLocations.add(located);
                        openRoutes();
                    }
                })
                .matchEquals(RemovalFinished.INSTANCE, finished -> {
                    pendingRemovals--;
                    openRoutes();
                })
                .match(OwnerNotices.class, group -> group.notices().forEach(this::onNotice))
                .match(OwnerNotice.class, this::onNotice)
                .match(LocateShard.class, node::forwardLocateRequest)
                .match(ForgetHomes.class, this::forgetHomes)
                .match(ShardsMoved.class, this::onShardsMoved)
                .match(
                        MessagesLost.class,
                        lost -> node.memberAt(ConsistentHashAllocation.hostAndPort(lost.peer()))
                                .ifPresent(node::onMessagesLost))
                .match(QueryLoad.class, this::reportLoad)
                .match(LoadReported.class, this::onLoadReported)
                .match(PrepareHandOff.class, this::onPrepareHandOff)
                .match(
                        HandOffPrepared.class,
                        message -> node.handOffCoordinator(message.type())
                                .ifPresent(handOffs -> handOffs.onPrepared(message)))
                .match(
                        HandOffWithdrawn.class,
                        message -> node.handOffCoordinator(message.type())
                                .ifPresent(handOffs -> handOffs.onWithdrawn(message)))
                .match(
                        GracePeriodElapsed.class,
                        elapsed -> elapsed.router().onGracePeriodElapsed(elapsed.gracePeriodId()))
                .matchEquals(Timer.TICK, tick -> node.tick(node.nanoTime()))
                .match(
                        MemberUp.class,
                        up -> node.greet(ShardingNode.idOf(up.member().uniqueAddress())))
                .match(MemberDowned.class, this::onMemberRemoved)
                .match(MemberRemoved.class, this::onMemberRemoved)
                .build();
    }

    private void openRoutes() {
        if (pendingRemovals == 0) {
            List<ShardLocated> locations = List.copyOf(deferredLocations);
            deferredLocations.clear();
            locations.forEach(located ->
                    node.router(located.type(), located.shard()).ifPresent(router -> router.onShardLocated(located)));
        }
    }

    private void onNotice(OwnerNotice notice) {
        if (notice instanceof DrainShard drain) {
            node.router(drain.type(), drain.shard()).ifPresent(router -> router.onDrainRequest(drain));
        } else if (notice instanceof ShardReleased released) {
            node.router(released.type(), released.shard()).ifPresent(router -> router.onShardReleased(released));
        }
    }

    private void forgetHomes(ForgetHomes request) {
        List<String> shards = request.shards().stream().map(String::valueOf).toList();
        ShardHomes.forget(node.system(), request.type(), shards, getSender());
    }

    private void onShardsMoved(ShardsMoved moved) {
        moved.shards()
                .forEach(shard -> node.router(moved.type(), shard).ifPresent(router -> router.onLoss(owner -> true)));
    }

    private void reportLoad(QueryLoad query) {
        node.memberOf(getSender()).ifPresent(node::onShardingMember);
        EntityRegion region = node.gateway(query.type());
        if (region != null && region.isHosting()) {
            getSender().tell(new LoadReported(query.type(), region.takeLoadReport(node.nanoTime())), getSelf());
        }
    }

    private void onLoadReported(LoadReported message) {
        node.memberOf(getSender()).ifPresent(host -> {
            node.onShardingMember(host);
            node.balancing().onReport(message.type(), host.address(), message.report());
        });
    }

    /** Ignores requests from nodes that are no longer members. */
    private void onPrepareHandOff(PrepareHandOff request) {
        node.memberOf(getSender()).ifPresent(coordinator -> {
            ShardOwnerActor.Prepare prepare = new ShardOwnerActor.Prepare(coordinator, request.round(), getSender());
            request.shards()
                    .forEach(shard ->
                            node.router(request.type(), shard).ifPresent(router -> router.prepareHandOff(prepare)));
        });
    }

    private void onMemberRemoved(MemberEvent event) {
        ActorRef self = getSelf();
        CompletableFuture<Void> unused = node.onMemberRemoved(
                        ShardingNode.idOf(event.member().uniqueAddress()))
                .whenComplete((done, failure) -> self.tell(RemovalFinished.INSTANCE, ActorRef.noSender()));
        pendingRemovals++;
    }
}
