package dev.muster.sharding.routing;

import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.pattern.Patterns;

/** What a node does for its callers and its shards before Pekko takes these away. A node that was downed can do none of it. Thread safe. */
final class Leaving {
    /** An entity may answer much later, or never. */
    private static final Duration LAST_ANSWERS = Duration.ofSeconds(2);

    private static final Set<MemberStatus> CLUSTER_SHUTDOWN =
            Set.of(MemberStatus.shuttingDown(), MemberStatus.shutDown());

    private final ShardingNode node;
    private volatile boolean hasBegun;
    private volatile boolean isAtRest;

    Leaving(ShardingNode node) {
        this.node = node;
    }

    void followShutdown() {
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(node.system());
        shutdown.addTask(CoordinatedShutdown.PhaseServiceRequestsDone(), "muster-last-answers", this::awaitAnswers);
        shutdown.addTask(CoordinatedShutdown.PhaseBeforeClusterShutdown(), "muster-hand-off", this::begin);
    }

    /** Whether this node hands all its shards to others. */
    boolean hasBegun() {
        return hasBegun;
    }

    /** Whether no shard is to serve here any more. */
    boolean isAtRest() {
        return isAtRest;
    }

    private CompletionStage<Done> awaitAnswers() {
        if (Cluster.get(node.system()).isTerminated() || !node.lease().isValid()) {
            return CompletableFuture.completedFuture(Done.done());
        }
        return node.asks()
                .ended()
                .orTimeout(LAST_ANSWERS.toMillis(), TimeUnit.MILLISECONDS)
                .handle((all, failure) -> Done.done());
    }

    /**
     * Shards serve until the coordinator takes them away. Those that it has not taken after a while are brought to rest, as Pekko will soon stop them
     * without a word. It does so at once when the whole cluster shuts down.
     */
    private CompletionStage<Done> begin() {
        Cluster cluster = Cluster.get(node.system());
        hasBegun = !node.members().stream().allMatch(node.self()::equals) && !cluster.isTerminated();
        if (hasBegun && CLUSTER_SHUTDOWN.contains(cluster.selfMember().status())) {
            return bringAllToRest();
        }
        if (hasBegun) {
            node.asks().later(ShardingNode.HAND_OFF_PATIENCE.toNanos(), this::bringAllToRest, () -> {});
        }
        return CompletableFuture.completedFuture(Done.done());
    }

    private CompletionStage<Done> bringAllToRest() {
        isAtRest = true;
        CompletableFuture<?>[] asked = node.regions().stream()
                .flatMap(region -> region.paths().stream())
                .map(ShardPath::ownerActor)
                .filter(Objects::nonNull)
                .map(owner -> Patterns.askWithReplyTo(
                        owner, ShardOwnerActor.PrepareToLeave::new, ShardingNode.HAND_OFF_PATIENCE))
                .map(CompletionStage::toCompletableFuture)
                .toArray(CompletableFuture[]::new);
        return CompletableFuture.allOf(asked).handle((all, late) -> Done.done());
    }
}
