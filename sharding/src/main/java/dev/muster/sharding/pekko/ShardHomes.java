package dev.muster.sharding.pekko;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$BeginHandOff;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$BeginHandOffAck;
import org.apache.pekko.pattern.Patterns;

/** Changes what this node's regions have recorded about the homes of shards. */
public final class ShardHomes {
    /** Separates the shards in the one acknowledgment of a group. */
    static final String SEPARATOR = ",";

    private static final Duration REGION_TIMEOUT = Duration.ofMinutes(1);

    private ShardHomes() {}

    /** Makes the region of a type forget the homes of a group of shards, and acknowledges that in its name. */
    public static void forget(ActorSystem system, String typeName, List<String> shards, ActorRef replyTo) {
        ClusterSharding sharding = ClusterSharding.get(system);
        if (!sharding.getShardTypeNames().contains(typeName)) {
            return;
        }
        ActorRef region = sharding.shardRegion(typeName);
        CompletableFuture<?>[] acknowledgments = shards.stream()
                .map(shard -> Patterns.ask(region, new ShardCoordinator$Internal$BeginHandOff(shard), REGION_TIMEOUT)
                        .toCompletableFuture())
                .toArray(CompletableFuture[]::new);
        CompletableFuture<?> unused = CompletableFuture.allOf(acknowledgments)
                .thenRun(() -> replyTo.tell(
                        new ShardCoordinator$Internal$BeginHandOffAck(String.join(SEPARATOR, shards)), region));
    }
}
