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
final class GracefulLeave {
    /** An entity may answer much later, or never. */
    private static final Duration PENDING_ASKS_TIMEOUT = Duration.ofSeconds(2);

    private static final Set<MemberStatus> CLUSTER_SHUTDOWN_STATUSES =
            Set.of(MemberStatus.shuttingDown(), MemberStatus.shutDown());

    private final ShardingNode node;
    private volatile boolean isHandingOff;
    private volatile boolean isQuiescing;

    GracefulLeave(ShardingNode node) {
        this.node = node;
    }

    void addShutdownTasks() {
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(node.system());
        shutdown.addTask(CoordinatedShutdown.PhaseServiceRequestsDone(), "muster-last-answers", this::awaitPendingAsks);
        shutdown.addTask(CoordinatedShutdown.PhaseBeforeClusterShutdown(), "muster-hand-off", this::startHandOff);
    }

    /** Whether this node hands all its shards to others. */
    boolean isHandingOff() {
        return isHandingOff;
    }

    /** Whether no shard is to serve here any more. */
    boolean isQuiescing() {
        return isQuiescing;
    }

    private CompletionStage<Done> awaitPendingAsks() {
        if (Cluster.get(node.system()).isTerminated() || !node.lease().isValid()) {
            return CompletableFuture.completedFuture(Done.done());
        }
        return node.asks()
                .whenCurrentAsksComplete()
                .orTimeout(PENDING_ASKS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .handle((all, failure) -> Done.done());
    }

    /**
     * Shards serve until the coordinator takes them away. Those that it has not taken after a while are brought to rest, as Pekko will soon stop them
     * without a word. It does so at once when the whole cluster shuts down.
     */
    private CompletionStage<Done> startHandOff() {
        Cluster cluster = Cluster.get(node.system());
        isHandingOff = !node.members().stream().allMatch(node.self()::equals) && !cluster.isTerminated();
        if (isHandingOff
                && CLUSTER_SHUTDOWN_STATUSES.contains(cluster.selfMember().status())) {
            return quiesceAllShards();
        }
        if (isHandingOff) {
            node.asks().schedule(ShardingNode.HAND_OFF_PREPARE_TIMEOUT.toNanos(), this::quiesceAllShards, () -> {});
        }
        return CompletableFuture.completedFuture(Done.done());
    }

    private CompletionStage<Done> quiesceAllShards() {
        isQuiescing = true;
        CompletableFuture<?>[] replies = node.regions().stream()
                .flatMap(region -> region.routers().stream())
                .map(ShardRouter::ownerActor)
                .filter(Objects::nonNull)
                .map(owner -> Patterns.askWithReplyTo(
                        owner, ShardOwnerActor.PrepareToLeave::new, ShardingNode.HAND_OFF_PREPARE_TIMEOUT))
                .map(CompletionStage::toCompletableFuture)
                .toArray(CompletableFuture[]::new);
        return CompletableFuture.allOf(replies).handle((all, late) -> Done.done());
    }
}
