package dev.muster.sharding.cluster.routing;

import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.pattern.Patterns;

/**
 * The shutdown tasks of a leaving node: it waits for its pending asks and quiesces its shards before Pekko stops them.
 * A downed node skips both. Thread safe.
 */
final class GracefulLeave {
    /** Bounds the wait, because an entity may reply much later or never. */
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

    /** Returns whether this node has started to hand off all its shards to other members. */
    boolean isHandingOff() {
        return isHandingOff;
    }

    /** Returns whether all shards on this node, including newly started ones, must stop serving. */
    boolean isQuiescing() {
        return isQuiescing;
    }

    private CompletionStage<Done> awaitPendingAsks() {
        if (Cluster.get(node.system()).isTerminated() || !node.lease().isValid()) {
            return CompletableFuture.completedFuture(Done.done());
        }
        return NodeThreads.of(node.system())
                .orTimeout(node.asks().whenCurrentAsksComplete(), PENDING_ASKS_TIMEOUT)
                .handle((all, failure) -> Done.done());
    }

    /**
     * Shards keep serving until the coordinator moves them. Those that remain after a delay are quiesced, because Pekko
     * will soon stop them without notice. If the whole cluster is shutting down, Pekko does that immediately, so there
     * is no delay.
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
