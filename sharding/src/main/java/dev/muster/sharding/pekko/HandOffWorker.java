package dev.muster.sharding.pekko;

import static scala.jdk.javaapi.CollectionConverters.asJava;

import dev.muster.membership.retry.Backoff;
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
    /** Each repetition can go to every region, for each moving shard, so it must not keep pace with slow regions. */
    private static final Backoff REPEAT_BACKOFF = Backoff.between(Duration.ofMillis(500), Duration.ofSeconds(4));

    private final String shard;
    private final ActorRef owner;
    private int repetitions;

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
        scheduleRepeat();
    }

    private void scheduleRepeat() {
        timers().startSingleTimer(
                        Repeat.INSTANCE,
                        Repeat.INSTANCE,
                        DurationConverters.toScala(REPEAT_BACKOFF.delay(repetitions)));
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
        repetitions = 0;
        scheduleRepeat();
        return repeating(() -> owner.tell(new ShardCoordinator$Internal$HandOff(shard), self()))
                .orElse(super.stoppingShard());
    }

    private PartialFunction<Object, BoxedUnit> repeating(Runnable send) {
        return ReceiveBuilder.create()
                .matchEquals(Repeat.INSTANCE, due -> {
                    send.run();
                    repetitions++;
                    scheduleRepeat();
                })
                .build()
                .onMessage();
    }
}
