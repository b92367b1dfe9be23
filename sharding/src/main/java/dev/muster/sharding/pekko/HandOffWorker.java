package dev.muster.sharding.pekko;

import static scala.jdk.javaapi.CollectionConverters.asJava;

import java.time.Duration;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.cluster.sharding.ShardCoordinator;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$BeginHandOff;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$HandOff;
import org.apache.pekko.japi.pf.ReceiveBuilder;
import scala.PartialFunction;
import scala.collection.immutable.Set;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.DurationConverters;
import scala.runtime.BoxedUnit;

/**
 * Pekko's worker for the hand-off of one shard, extended to repeat its messages until they are answered. Pekko sends
 * each once, so a broken connection would withhold the shard's home until the hand-off times out. Regions answer both
 * messages any number of times.
 */
final class HandOffWorker extends ShardCoordinator.RebalanceWorker {
    private static final FiniteDuration REPEAT_INTERVAL = DurationConverters.toScala(Duration.ofMillis(500));

    private final String shard;
    private final ActorRef owner;

    private enum Repeat implements NoSerializationVerificationNeeded {
        INSTANCE
    }

    HandOffWorker(
            String typeName,
            String shard,
            ActorRef owner,
            FiniteDuration timeout,
            Set<ActorRef> regions,
            boolean isRebalance) {
        super(typeName, shard, owner, timeout, regions, isRebalance);
        this.shard = shard;
        this.owner = owner;
        timers().startTimerWithFixedDelay(Repeat.INSTANCE, Repeat.INSTANCE, REPEAT_INTERVAL);
    }

    /** Waits until every region has forgotten the shard's home. */
    @Override
    public PartialFunction<Object, BoxedUnit> receive() {
        Object begin = new ShardCoordinator$Internal$BeginHandOff(shard);
        return repeating(() -> asJava(remaining()).forEach(region -> region.tell(begin, self())))
                .orElse(super.receive());
    }

    /** Waits until the shard has stopped. Its region would start it again if it still had the home. */
    @Override
    public PartialFunction<Object, BoxedUnit> stoppingShard() {
        return repeating(() -> owner.tell(new ShardCoordinator$Internal$HandOff(shard), self()))
                .orElse(super.stoppingShard());
    }

    private static PartialFunction<Object, BoxedUnit> repeating(Runnable send) {
        return ReceiveBuilder.create()
                .matchEquals(Repeat.INSTANCE, due -> send.run())
                .build()
                .onMessage();
    }
}
