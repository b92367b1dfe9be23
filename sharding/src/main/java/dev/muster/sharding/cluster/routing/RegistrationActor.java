package dev.muster.sharding.cluster.routing;

import java.time.Duration;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.sharding.ShardRegion;

/**
 * Polls until this node's region has registered with the coordinator of its entity type, then runs a callback and
 * stops. Until then, this node cannot locate shards.
 */
final class RegistrationActor extends AbstractActorWithTimers {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final Address self = Cluster.get(getContext().getSystem()).selfAddress();
    private final ActorRef region;
    private final Runnable onRegistered;

    private enum Tick {
        INSTANCE
    }

    private RegistrationActor(ActorRef region, Runnable onRegistered) {
        this.region = region;
        this.onRegistered = onRegistered;
    }

    static Props props(ActorRef region, Runnable onRegistered) {
        return Props.create(RegistrationActor.class, () -> new RegistrationActor(region, onRegistered));
    }

    @Override
    public void preStart() {
        getTimers().startTimerWithFixedDelay(Tick.INSTANCE, Tick.INSTANCE, Duration.ZERO, POLL_INTERVAL);
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .matchEquals(Tick.INSTANCE, tick -> region.tell(ShardRegion.getCurrentRegionsInstance(), getSelf()))
                .match(ShardRegion.CurrentRegions.class, this::onCurrentRegions)
                .build();
    }

    /** The region replies with an empty set until it has found the coordinator. */
    private void onCurrentRegions(ShardRegion.CurrentRegions currentRegions) {
        if (currentRegions.getRegions().contains(self)) {
            onRegistered.run();
            getContext().stop(getSelf());
        }
    }
}
