package dev.muster.sharding.routing;

import dev.muster.sharding.delivery.AgendaActor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.persistence.SnapshotProtocol.LoadSnapshotResult;

/**
 * Has the shards of one entity type started that have an agenda. A shard's owner actor starts when somebody wants something of its entities, or when the
 * coordinator has moved it; until then nobody would see what is due, as after a stop of the whole cluster. One of the nodes looks into the shards without
 * an owner actor: when there are other nodes than before, and every twenty seconds.
 */
final class SleepingShardsActor extends AbstractActorWithTimers {
    private static final Duration TICK = Duration.ofSeconds(2);
    private static final long ROUND_NANOS = Duration.ofSeconds(20).toNanos();
    /** So many snapshots are read with each tick, and all in so many ticks. */
    private static final int AT_ONCE = 64;

    private static final int MOST_TICKS = 8;

    private final Address self = Cluster.get(getContext().getSystem()).selfAddress();
    private final Region region;
    private final Deque<Integer> unseen = new ArrayDeque<>();
    private Set<Address> nodes = Set.of();
    private long roundNanos;

    private enum Tick {
        INSTANCE
    }

    /** Nobody knows the owners of shards now. */
    private enum Again {
        INSTANCE
    }

    /** These shards have a host. */
    private record Hosted(Map<String, Region.Home> shards) {}

    private SleepingShardsActor(Region region) {
        this.region = region;
    }

    static Props props(Region region) {
        return Props.create(SleepingShardsActor.class, () -> new SleepingShardsActor(region));
    }

    @Override
    public void preStart() {
        getTimers().startTimerWithFixedDelay(Tick.INSTANCE, Tick.INSTANCE, TICK);
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .matchEquals(
                        Tick.INSTANCE, tick -> region.actor().tell(ShardRegion.getCurrentRegionsInstance(), getSelf()))
                .match(ShardRegion.CurrentRegions.class, known -> look(known.getRegions()))
                .match(Hosted.class, hosted -> begin(hosted.shards()))
                .matchEquals(Again.INSTANCE, again -> nodes = Set.of())
                .match(LoadSnapshotResult.class, this::found)
                .matchAny(failed -> {}) // the next round tries again
                .build();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // this hears of the outcome
    private void look(Set<Address> present) {
        long nowNanos = System.nanoTime();
        if (!present.contains(self) || !self.equals(Collections.min(present, Member.addressOrdering()))) {
            return;
        }
        if (!present.equals(nodes) || nowNanos - roundNanos >= ROUND_NANOS) {
            nodes = present;
            roundNanos = nowNanos;
            ActorRef actor = getSelf();
            region.owners()
                    .whenComplete((owners, failure) ->
                            actor.tell(failure == null ? new Hosted(owners) : Again.INSTANCE, ActorRef.noSender()));
        }
        int atOnce = Math.max(AT_ONCE, region.paths().size() / MOST_TICKS);
        for (int count = 0; count < atOnce && !unseen.isEmpty(); count++) {
            AgendaActor.look(getContext().getSystem(), region.hosting().typeName(), unseen.remove(), getSelf());
        }
    }

    private void begin(Map<String, Region.Home> hosted) {
        unseen.clear();
        for (ShardPath path : region.paths()) {
            Region.Home home = hosted.get(path.shard().toString());
            if (home == null || !home.isAwake()) {
                unseen.add(path.shard().number());
            }
        }
    }

    private void found(LoadSnapshotResult result) {
        if (result.snapshot().isDefined()) {
            String id = result.snapshot().get().metadata().persistenceId();
            region.node().wake(region, Integer.parseInt(id.substring(id.lastIndexOf('|') + 1)));
        }
    }
}
