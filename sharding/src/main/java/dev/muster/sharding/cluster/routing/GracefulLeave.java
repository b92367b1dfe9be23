package dev.muster.sharding.cluster.routing;

import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.cluster.transport.OutboundStreams;
import dev.muster.sharding.cluster.transport.StreamItem;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.pattern.Patterns;
import org.slf4j.Logger;

/**
 * The shutdown tasks of a leaving node. It announces that it is leaving, waits for its pending asks, quiesces its shards
 * before Pekko stops them, and sends the requests that it still holds. A downed node skips all that.
 *
 * <p>Pekko stops a node's shards before its member status changes. Without the announcements, nodes that shut down
 * together would hand their queues to each other and lose them. Thread safe.
 */
final class GracefulLeave {
    /** Bounds the wait, because an entity may reply much later or never. */
    private static final Duration PENDING_ASKS_TIMEOUT = Duration.ofSeconds(2);

    /** The wait for acknowledgments. Held requests extend it, up to the timeout of the shutdown phase. */
    private static final Duration UNSENT_REQUESTS_TIMEOUT = Duration.ofSeconds(4);

    /** The limit for the hand-off and the wait for held requests together. It leaves {@code close()} time to exit. */
    private static final Duration HAND_OFF_AND_WAIT_TIMEOUT = Duration.ofSeconds(14);

    /** The time for the last held request to arrive, and for the task to end before its phase does. */
    private static final Duration MARGIN = Duration.ofSeconds(1);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final Logger LOG = OneLineLogger.of(GracefulLeave.class);

    private static final Set<MemberStatus> STAYING_STATUSES =
            Set.of(MemberStatus.joining(), MemberStatus.weaklyUp(), MemberStatus.up());

    private static final Set<MemberStatus> CLUSTER_SHUTDOWN_STATUSES =
            Set.of(MemberStatus.shuttingDown(), MemberStatus.shutDown());

    private final ShardingNode node;
    private final Set<NodeId> otherLeavers = ConcurrentHashMap.newKeySet();
    private volatile List<OutboundStreams> lastStreams = List.of();
    private volatile boolean isLeaving;
    private volatile boolean hasTakenBack;
    private volatile boolean isHandingOff;
    private volatile boolean isQuiescing;
    private volatile long handOffStartNanos = System.nanoTime();

    GracefulLeave(ShardingNode node) {
        this.node = node;
    }

    void addShutdownTasks() {
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(node.system());
        shutdown.addTask(CoordinatedShutdown.PhaseServiceRequestsDone(), "muster-last-answers", this::awaitPendingAsks);
        shutdown.addTask(CoordinatedShutdown.PhaseBeforeClusterShutdown(), "muster-hand-off", this::startHandOff);
        shutdown.addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "muster-announce-leave", this::announce);
        shutdown.addTask(CoordinatedShutdown.PhaseClusterLeave(), "muster-last-requests", this::awaitUnsentRequests);
    }

    void onOtherLeaving(NodeId other) {
        otherLeavers.add(other);
    }

    void onMemberRemoved(NodeId removed) {
        otherLeavers.remove(removed);
    }

    /** Records that this node has a request to send to the next owner of its shard. */
    void onRequestTakenBack() {
        if (isLeaving) {
            hasTakenBack = true;
        }
    }

    /** Returns the other members that are reachable and are not shutting down. */
    Set<NodeId> stayingMembers() {
        CurrentClusterState state = Cluster.get(node.system()).state();
        Set<NodeId> staying = new HashSet<>();
        for (Member member : state.getMembers()) {
            NodeId id = ShardingNode.idOf(member.uniqueAddress());
            if (STAYING_STATUSES.contains(member.status())
                    && !state.getUnreachable().contains(member)
                    && !id.equals(node.self())
                    && !otherLeavers.contains(id)) {
                staying.add(id);
            }
        }
        return staying;
    }

    /** Returns whether a shard that stops on this node can be expected to start again somewhere. */
    boolean hasNextOwner(String typeName) {
        return node.lease().isValid()
                && (!isLeaving
                        || node.otherAvailableHosts(typeName).stream()
                                .anyMatch(host -> !otherLeavers.contains(ShardingNode.idOf(host.uniqueAddress()))));
    }

    /** Returns whether this node is leaving, and no other can take over its shards of a type. */
    boolean isLeavingLast(String typeName) {
        return isLeaving && !hasNextOwner(typeName);
    }

    private CompletionStage<Done> announce() {
        isLeaving = true;
        long undeliveredBefore = countUndelivered();
        node.system().registerOnTermination(() -> reportDropped(undeliveredBefore));
        if (!Cluster.get(node.system()).isTerminated() && node.lease().isValid()) {
            otherMembers().forEach(other -> node.streamsTo(other).send(0, StreamItem.Leaving.INSTANCE));
        }
        return CompletableFuture.completedFuture(Done.done());
    }

    private Stream<NodeId> otherMembers() {
        return node.members().stream().filter(member -> !member.equals(node.self()));
    }

    private CompletionStage<Done> awaitUnsentRequests() {
        CompletableFuture<Done> sent = new CompletableFuture<>();
        CompletableFuture<?> answers =
                hasTakenBack ? node.asks().whenCurrentAsksComplete() : CompletableFuture.completedFuture(Done.done());
        long nowNanos = System.nanoTime();
        long phaseNanos = CoordinatedShutdown.get(node.system())
                .timeout(CoordinatedShutdown.PhaseClusterLeave())
                .toNanos();
        long waitNanos = UNSENT_REQUESTS_TIMEOUT.toNanos();
        long extendedNanos = Math.max(waitNanos, HAND_OFF_AND_WAIT_TIMEOUT.toNanos() - (nowNanos - handOffStartNanos));
        completeWhenSent(
                sent, answers, nowNanos + waitNanos, nowNanos + Math.min(extendedNanos, phaseNanos - MARGIN.toNanos()));
        return sent;
    }

    private void completeWhenSent(
            CompletableFuture<Done> sent, CompletableFuture<?> answers, long deadlineNanos, long limitNanos) {
        long nowNanos = System.nanoTime();
        boolean isHolding = isHoldingRequests();
        long leftNanos =
                Math.min(limitNanos - nowNanos, Math.max(deadlineNanos - nowNanos, isHolding ? MARGIN.toNanos() : 0));
        List<NodeId> unconfirmed = findUnconfirmedReceivers();
        if ((answers.isDone() && !isHolding && unconfirmed.isEmpty()) || leftNanos <= 0) {
            if (!unconfirmed.isEmpty()) {
                LOG.warn(
                        "This node stops although {} have not acknowledged all its messages, which may be lost. Check the network to these nodes",
                        unconfirmed);
            }
            lastStreams = isHandingOff ? otherMembers().map(node::streamsTo).toList() : List.of();
            sent.complete(Done.done());
        } else {
            node.asks()
                    .schedule(
                            POLL_INTERVAL.toNanos(),
                            () -> completeWhenSent(sent, answers, nowNanos + leftNanos, limitNanos),
                            () -> sent.complete(Done.done()));
        }
    }

    private boolean isHoldingRequests() {
        return node.senderHandOff().isAwaited()
                || (isHandingOff
                        && node.lease().isValid()
                        && node.regions().stream()
                                .anyMatch(region -> region.heldMessageCount() > 0
                                        && hasNextOwner(region.typeContext().typeName())));
    }

    private List<NodeId> findUnconfirmedReceivers() {
        return isHandingOff && node.lease().isValid()
                ? stayingMembers().stream()
                        .filter(other -> !node.streamsTo(other).isDelivered())
                        .sorted()
                        .toList()
                : List.of();
    }

    private long countUndelivered() {
        return node.counters().undeliveredRequests.sum();
    }

    /** Nobody reads the metrics of a stopped node, so the total is logged. */
    private void reportDropped(long undeliveredBefore) {
        long unsent = node.regions().stream()
                .flatMap(region -> region.routers().stream())
                .mapToLong(ShardRouter::heldTellCount)
                .sum();
        node.counters().undeliveredRequests.add(unsent);
        long dropped = countUndelivered()
                - undeliveredBefore
                + lastStreams.stream().mapToLong(OutboundStreams::queuedCount).sum();
        if (dropped > 0) {
            LOG.warn(
                    "Dropped [{}] queued messages during the shutdown, because they could be neither handled nor passed on in time",
                    dropped);
        }
    }

    boolean isLeaving() {
        return isLeaving;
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
        handOffStartNanos = System.nanoTime();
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
