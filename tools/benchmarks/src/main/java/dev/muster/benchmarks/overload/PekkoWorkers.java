package dev.muster.benchmarks.overload;

import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.StockPekkoNode;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;

/** Typed actors under Pekko's Cluster Sharding, with the default dispatcher and the default, unbounded mailbox. */
final class PekkoWorkers implements Workers {
    private static final EntityTypeKey<Compute> KEY = EntityTypeKey.create(Compute.class, "Worker");

    private final ClusterSharding sharding;

    private record Compute(int generation, ActorRef<Long> replyTo) {}

    PekkoWorkers(BenchNodeConfig nodeConfig, Computation computation) {
        sharding = ClusterSharding.get(Adapter.toTyped(StockPekkoNode.start(nodeConfig, ConfigFactory.empty())));
        sharding.init(Entity.of(KEY, context -> worker(computation)));
    }

    @Override
    public CompletionStage<Long> ask(String id, int generation, Duration timeout) {
        return sharding.entityRefFor(KEY, id).<Long>ask(replyTo -> new Compute(generation, replyTo), timeout);
    }

    @Override
    public boolean isRetryable(Throwable failure) {
        return failure instanceof TimeoutException;
    }

    private static Behavior<Compute> worker(Computation computation) {
        return Behaviors.receiveMessage(compute -> {
            compute.replyTo().tell(computation.run(compute.generation()));
            return Behaviors.same();
        });
    }
}
