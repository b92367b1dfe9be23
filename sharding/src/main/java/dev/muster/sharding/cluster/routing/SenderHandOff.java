package dev.muster.sharding.cluster.routing;

import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.cluster.transport.OutboundStreams;
import dev.muster.sharding.cluster.transport.StreamItem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;

/**
 * Keeps the asks and tells of an entity in order while that entity moves to another node. Thread safe.
 *
 * <p>When a shard stops, the last requests of its entities may still be held on this node or be on their way, and those
 * from the next owner could overtake them. The shard cannot wait for them, because their recipients may be moving too,
 * and waiting for it in turn. It therefore tells all possible next owners to wait, and stops once they have confirmed
 * that. The next owner accepts requests as usual, but runs no entity of the shard until this node reports that the
 * earlier requests are in their mailboxes, or is removed.
 */
final class SenderHandOff {
    private static final Logger LOG = OneLineLogger.of(SenderHandOff.class);

    /** Longer than the replacement of a dead connection. It bounds how long one recipient can hold up other shards. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(10);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private final ShardingNode node;
    private final NodeThreads threads;
    private final AtomicInteger unfinishedCount = new AtomicInteger();

    /** The markers whose echo is awaited, by the number that each has in place of an ownership epoch. */
    private final Map<Long, CompletableFuture<Boolean>> echoes = new ConcurrentHashMap<>();

    private final Map<Wait, CompletableFuture<Boolean>> waits = new ConcurrentHashMap<>();

    /** The wait of a shard for the requests from one of its ownership epochs on another node. */
    private record Wait(String entityType, int shard, NodeId formerOwner, long epoch) {}

    SenderHandOff(ShardingNode node) {
        this.node = node;
        this.threads = NodeThreads.of(node.system());
    }

    /**
     * Called when the last entity of a shard has stopped on this node.
     *
     * @return completes when the shard may start on another node
     */
    CompletableFuture<?> onEntitiesStopped(ShardRouter source, long epoch) {
        List<ShardRouter> recipients = source.takeRecipients();
        recipients.removeIf(router -> !hasNextOwner(router) || isDelivered(router));
        if (recipients.isEmpty() || !hasNextOwner(source)) {
            return CompletableFuture.allOf();
        }
        unfinishedCount.incrementAndGet();
        Set<NodeId> nextOwners = node.gracefulLeave().stayingMembers();
        nextOwners.removeIf(member -> !node.mayHost(member, source.typeName()));
        StreamItem wait =
                new StreamItem.AwaitSender(source.typeName(), source.shard().number(), epoch, false);
        StreamItem end =
                new StreamItem.AwaitSender(source.typeName(), source.shard().number(), epoch, true);
        List<CompletableFuture<?>> confirmations = new ArrayList<>();
        for (NodeId member : nextOwners) {
            node.streamsTo(member).send(0, wait);
            confirmations.add(sendMarker(member, 0, source));
        }
        CompletableFuture<Boolean> delivered = threads.completeOnTimeout(new CompletableFuture<>(), false, MAX_WAIT);
        CompletableFuture<?> unused = delivered.thenAccept(isInTime -> {
            if (!isInTime) {
                LOG.warn(
                        "[{}] has moved shard [{}], but the last requests of its entities have not been delivered within {} s, so later ones may overtake them. Check the network and their recipients",
                        source.typeName(),
                        source.shard(),
                        MAX_WAIT.toSeconds());
            }
            nextOwners.forEach(member -> node.streamsTo(member).send(0, end));
            unfinishedCount.decrementAndGet();
        });
        pollRoutes(recipients, new ArrayList<>(), delivered);
        return allOf(confirmations);
    }

    /** Returns whether a next owner is still waiting for this node. */
    boolean isAwaited() {
        return unfinishedCount.get() > 0;
    }

    private boolean hasNextOwner(ShardRouter router) {
        return !router.region().hasNoHost() && node.gracefulLeave().hasNextOwner(router.typeName());
    }

    private boolean isDelivered(ShardRouter router) {
        NodeId owner = router.locateSettledOwner();
        return owner != null
                && (owner.equals(node.self()) || node.streamsTo(owner).isDelivered());
    }

    /** Sends markers behind the requests to each recipient as soon as its route is open. */
    private void pollRoutes(
            List<ShardRouter> recipients, List<CompletableFuture<?>> arrivals, CompletableFuture<Boolean> delivered) {
        List<ShardRouter> closed = new ArrayList<>();
        Map<NodeId, List<ShardRouter>> open = new HashMap<>();
        for (ShardRouter router : recipients) {
            NodeId owner = router.locateSettledOwner();
            if (owner == null && hasNextOwner(router)) {
                closed.add(router);
            } else if (owner != null && !owner.equals(node.self())) {
                open.computeIfAbsent(owner, first -> new ArrayList<>()).add(router);
            }
        }
        open.forEach((owner, routers) -> {
            // A marker can pass only those requests to other shards that are still queued.
            for (ShardRouter router : node.streamsTo(owner).queuedCount() == 0 ? routers.subList(0, 1) : routers) {
                for (int stream = 0; stream < OutboundStreams.PER_NODE; stream++) {
                    arrivals.add(sendMarker(owner, stream, router));
                }
            }
        });
        if (closed.isEmpty()) {
            CompletableFuture<?> unused = allOf(arrivals).thenRun(() -> delivered.complete(true));
        } else if (!delivered.isDone()) {
            node.asks().schedule(POLL_INTERVAL.toNanos(), () -> pollRoutes(closed, arrivals, delivered), () -> {});
        }
    }

    /** The result completes when the receiver has dispatched what precedes the marker, or after a timeout. */
    private CompletableFuture<?> sendMarker(NodeId receiver, int stream, ShardRouter router) {
        long number = node.nextEpoch();
        CompletableFuture<Boolean> echo = threads.completeOnTimeout(new CompletableFuture<>(), false, MAX_WAIT);
        echoes.put(number, echo);
        node.streamsTo(receiver)
                .send(
                        stream,
                        new StreamItem.HandBackMarker(
                                router.typeName(), router.shard().number(), number, false));
        return echo.thenRun(() -> echoes.remove(number));
    }

    void onMarkerEchoed(long number) {
        CompletableFuture<Boolean> echo = echoes.get(number);
        if (echo != null) {
            echo.complete(true);
        }
    }

    void onAwaitSender(NodeId from, StreamItem.AwaitSender item) {
        Wait wait = new Wait(item.entityType(), item.shard(), from, item.epoch());
        CompletableFuture<Boolean> ended = waits.computeIfAbsent(wait, first -> new CompletableFuture<>());
        CompletableFuture<?> unused = ended.thenRun(() -> waits.remove(wait));
        if (item.isOver()) {
            ended.complete(true);
        } else {
            unused = threads.completeOnTimeout(ended, false, MAX_WAIT);
        }
    }

    void onMemberRemoved(NodeId removed) {
        waits.forEach((wait, ended) -> {
            if (wait.formerOwner().equals(removed)) {
                ended.complete(false);
            }
        });
    }

    /** Returns a future that completes when the entities of a shard that starts on this node may run. */
    CompletableFuture<?> whenEntitiesMayRun(ShardRouter router) {
        return allOf(waits.entrySet().stream()
                .filter(wait -> wait.getKey().shard() == router.shard().number()
                        && wait.getKey().entityType().equals(router.typeName()))
                .map(Map.Entry::getValue)
                .toList());
    }

    private static CompletableFuture<?> allOf(Collection<? extends CompletableFuture<?>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new));
    }
}
