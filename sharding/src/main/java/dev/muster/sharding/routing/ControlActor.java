package dev.muster.sharding.routing;

import dev.muster.sharding.routing.ControlMessage.DrainShard;
import dev.muster.sharding.routing.ControlMessage.HandOffPrepared;
import dev.muster.sharding.routing.ControlMessage.HandOffWithdrawn;
import dev.muster.sharding.routing.ControlMessage.LocateShard;
import dev.muster.sharding.routing.ControlMessage.PrepareHandOff;
import dev.muster.sharding.routing.ControlMessage.ShardLocated;
import dev.muster.sharding.routing.ControlMessage.ShardReleased;
import dev.muster.sharding.transport.Network;
import java.time.Duration;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberDowned;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;

/**
 * Hands on what other nodes say about shards, and what the cluster says about its members, to the parts of this node that it concerns. One per node,
 * at a path that the others know. Decides nothing: routes and ownership epochs do.
 */
final class ControlActor extends AbstractActorWithTimers {
    static final String NAME = "muster-sharding";
    private static final Duration TICK = Duration.ofMillis(250);
    private static final Duration ASK_PAUSE = Duration.ofMillis(50);

    private final ShardingNode node;

    /** Everybody who sent by a route before it was shut has left the gate. Whoever notices may hold a lock, so it only sends this. */
    record Quiet(ShardPath path, long turn) implements NoSerializationVerificationNeeded {}

    private enum Timer implements NoSerializationVerificationNeeded {
        TICK,
        ASK_AGAIN
    }

    private ControlActor(ShardingNode node) {
        this.node = node;
    }

    static ActorRef start(ExtendedActorSystem system, ShardingNode node) {
        Props props =
                Props.create(ControlActor.class, () -> new ControlActor(node)).withDispatcher(Network.DISPATCHER);
        return system.systemActorOf(props, NAME);
    }

    @Override
    public void preStart() {
        Cluster.get(getContext().getSystem())
                .subscribe(getSelf(), ClusterEvent.initialStateAsEvents(), MemberDowned.class, MemberRemoved.class);
        getTimers().startTimerWithFixedDelay(Timer.TICK, Timer.TICK, TICK);
        getTimers().startTimerWithFixedDelay(Timer.ASK_AGAIN, Timer.ASK_AGAIN, ASK_PAUSE);
    }

    @Override
    public void postStop() {
        Cluster.get(getContext().getSystem()).unsubscribe(getSelf());
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(
                        ShardLocated.class,
                        located -> node.path(located.type(), located.shard()).ifPresent(path -> path.owned(located)))
                .match(
                        DrainShard.class,
                        drain -> node.path(drain.type(), drain.shard()).ifPresent(path -> path.close(drain)))
                .match(
                        ShardReleased.class,
                        released ->
                                node.path(released.type(), released.shard()).ifPresent(path -> path.released(released)))
                .match(LocateShard.class, node::locate)
                .match(PrepareHandOff.class, this::prepare)
                .match(
                        HandOffPrepared.class,
                        news -> node.handOffs(news.type()).ifPresent(handOffs -> handOffs.prepared(news)))
                .match(
                        HandOffWithdrawn.class,
                        news -> node.handOffs(news.type()).ifPresent(handOffs -> handOffs.withdrawn(news)))
                .match(Quiet.class, quiet -> quiet.path().quiet(quiet.turn()))
                .matchEquals(Timer.TICK, tick -> node.tick(System.nanoTime()))
                .matchEquals(Timer.ASK_AGAIN, timer -> node.askAgain(System.nanoTime()))
                .match(MemberDowned.class, this::gone)
                .match(MemberRemoved.class, this::gone)
                .build();
    }

    /** A node that is no member any more gets no answer. */
    private void prepare(PrepareHandOff request) {
        node.memberOf(getSender()).ifPresent(by -> {
            ShardOwnerActor.Prepare prepare = new ShardOwnerActor.Prepare(by, request.round(), getSender());
            request.shards()
                    .forEach(shard -> node.path(request.type(), shard).ifPresent(path -> path.prepareHandOff(prepare)));
        });
    }

    private void gone(MemberEvent event) {
        node.gone(ShardingNode.idOf(event.member().uniqueAddress()));
    }
}
