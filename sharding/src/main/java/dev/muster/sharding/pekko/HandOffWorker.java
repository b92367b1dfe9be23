package dev.muster.sharding.pekko;

import dev.muster.membership.connection.MessagesLost;
import dev.muster.sharding.pekko.GroupHandOff.Output;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.cluster.sharding.ShardCoordinator;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$BeginHandOff;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$BeginHandOffAck;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$HandOff;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$ShardStopped;
import org.apache.pekko.cluster.sharding.ShardCoordinator$RebalanceWorker$ShardRegionTerminated;

/**
 * Runs a {@link GroupHandOff} in place of Pekko's worker for each shard, and reports to the coordinator as those do. Each
 * group has its own actor, so that a late answer never counts for a later hand-off.
 */
final class HandOffWorker extends AbstractActorWithTimers {
    private static final Duration TICK = Duration.ofMillis(250);

    private final GroupHandOff<ActorRef> group;
    private final RegionNodes nodes;
    private final Duration timeout;

    private enum Timer implements NoSerializationVerificationNeeded {
        TICK,
        TIMEOUT
    }

    HandOffWorker(GroupHandOff<ActorRef> group, RegionNodes nodes, Duration timeout) {
        this.group = group;
        this.nodes = nodes;
        this.timeout = timeout;
    }

    @Override
    public void preStart() {
        getContext().getSystem().getEventStream().subscribe(getSelf(), MessagesLost.class);
        getTimers().startTimerWithFixedDelay(Timer.TICK, Timer.TICK, TICK);
        getTimers().startSingleTimer(Timer.TIMEOUT, Timer.TIMEOUT, timeout);
        perform(group.request(region -> true));
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(
                        ShardCoordinator$Internal$BeginHandOffAck.class,
                        ack -> perform(group.onForgotten(
                                getSender(), List.of(ack.shard().split(ShardHomes.SEPARATOR, -1)))))
                .match(
                        ShardCoordinator$Internal$ShardStopped.class,
                        stopped -> perform(group.onStopped(stopped.shard())))
                .match(
                        ShardCoordinator$RebalanceWorker$ShardRegionTerminated.class,
                        ended -> perform(group.onTerminated(ended.region())))
                .match(
                        MessagesLost.class,
                        lost -> perform(
                                group.request(region -> region.path().address().equals(lost.peer()))))
                .matchEquals(Timer.TICK, tick -> perform(group.tick(System.nanoTime())))
                .matchEquals(Timer.TIMEOUT, due -> perform(group.onTimeout()))
                .build();
    }

    /** The message's class is private to Pekko. */
    private static Object toRebalanceDone(GroupHandOff.Done<ActorRef> done) {
        try {
            return Class.forName(ShardCoordinator.class.getName() + "$RebalanceDone")
                    .getConstructor(String.class, boolean.class)
                    .newInstance(done.shard(), done.hasStopped());
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException("Unsupported Pekko version: cannot report the end of a hand-off", failure);
        }
    }

    private void perform(List<Output<ActorRef>> outputs) {
        for (Output<ActorRef> output : outputs) {
            if (output instanceof GroupHandOff.ForgetOwn<ActorRef> own) {
                own.region().tell(new ShardCoordinator$Internal$BeginHandOff(own.shard()), getSelf());
            } else if (output instanceof GroupHandOff.ForgetOthers<ActorRef> others) {
                nodes.forgetHomes(others.region(), others.shards(), getSelf());
            } else if (output instanceof GroupHandOff.Stop<ActorRef> stop) {
                stop.owner().tell(new ShardCoordinator$Internal$HandOff(stop.shard()), getSelf());
            } else if (output instanceof GroupHandOff.Done<ActorRef> done) {
                // The coordinator reports no more terminated regions to the sender of a result.
                ActorRef sender = group.isFinished() ? getSelf() : ActorRef.noSender();
                getContext().getParent().tell(toRebalanceDone(done), sender);
            } else {
                throw new AssertionError("unhandled " + output);
            }
        }
        if (group.isFinished()) {
            getContext().getSystem().getEventStream().unsubscribe(getSelf());
            getContext().stop(getSelf());
        }
    }
}
