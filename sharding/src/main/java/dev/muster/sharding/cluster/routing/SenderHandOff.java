package dev.muster.sharding.cluster.routing;

import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.cluster.transport.OutboundStreams;
import dev.muster.sharding.cluster.transport.StreamItem;
import dev.muster.sharding.core.lifecycle.HandOffDeadlines;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps the asks and tells of an entity in order while that entity moves to another node. Thread safe.
 *
 * <p>When a shard stops, the last requests of its entities may still be held on this node or be on their way, and those
 * from the next owner could overtake them. The shard cannot wait for them, because their recipients may be moving too,
 * and waiting for it in turn. It therefore tells all possible next owners which shards these requests are for, and stops
 * once they have confirmed that. The next owner runs the entities as usual, because a recipient may be waiting for them.
 * It only holds their requests to each of those shards, until this node reports that the earlier ones are in their
 * mailboxes, or is removed.
 */
final class SenderHandOff {
    private static final Logger LOG = OneLineLogger.of(SenderHandOff.class);

    /** Longer than the replacement of a dead connection. It bounds how long one recipient can hold up other shards. */
    private static final Duration MAX_WAIT = HandOffDeadlines.DEFAULT.movedSender();

    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private final ShardingNode node;
    private final AtomicInteger unfinishedCount = new AtomicInteger();

    /** The markers whose echo is awaited, by the number that each has in place of an ownership epoch. */
    private final Map<Long, CompletableFuture<Boolean>> echoes = new ConcurrentHashMap<>();

    /** The timeout of each wait that a former owner has announced to this node. */
    private final Map<Wait, CompletableFuture<Boolean>> waits = new ConcurrentHashMap<>();

    /** The wait of a shard for the requests from one of its ownership epochs on another node. */
    record Wait(ShardRouter source, NodeId formerOwner, long epoch) {}

    /**
     * A shard that has stopped on this node, and whose last requests may not have arrived yet.
     *
     * @param earlierWaits the waits from the shard's move to this node, which may still delay some of its requests
     */
    private record Departure(ShardRouter source, long epoch, Set<NodeId> nextOwners, Set<Wait> earlierWaits) {
        @Nullable
        NodeId locateSettledOwner(ShardRouter recipient) {
            return recipient.hasAnyWait(earlierWaits) ? null : recipient.locateSettledOwner();
        }
    }

    SenderHandOff(ShardingNode node) {
        this.node = node;
    }

    /**
     * Called when the last entity of a shard has stopped on this node.
     *
     * @return completes when the shard may start on another node
     */
    CompletableFuture<?> onEntitiesStopped(ShardRouter source, long epoch) {
        List<ShardRouter> recipients = source.takeRecipients();
        if (recipients.isEmpty() || !node.hasLease() || !node.gracefulLeave().mayStartElsewhere(source.typeName())) {
            return CompletableFuture.allOf();
        }
        Set<NodeId> nextOwners = node.gracefulLeave().membersThatTakeWork();
        nextOwners.removeIf(member -> !node.mayHost(member, source.typeName()));
        Set<Wait> earlierWaits =
                waits.keySet().stream().filter(wait -> wait.source() == source).collect(Collectors.toSet());
        Departure departure = new Departure(source, epoch, nextOwners, earlierWaits);
        recipients.removeIf(router -> !canDeliverTo(router) || isDelivered(departure.locateSettledOwner(router)));
        if (recipients.isEmpty()) {
            return CompletableFuture.allOf();
        }
        unfinishedCount.incrementAndGet();
        announce(departure, recipients, false);
        List<CompletableFuture<?>> confirmations = new ArrayList<>();
        nextOwners.forEach(member -> confirmations.add(sendMarker(member, 0, source)));
        CompletableFuture<Boolean> delivered = node.cluster().newTimeout(MAX_WAIT);
        CompletableFuture<?> unused = delivered.thenAccept(isInTime -> {
            if (!isInTime) {
                LOG.warn(
                        "[{}] has moved shard [{}], but the last requests of its entities have not been delivered within {} s, so later ones may overtake them. Check the network and their recipients",
                        source.typeName(),
                        source.shard(),
                        MAX_WAIT.toSeconds());
            }
            unfinishedCount.decrementAndGet();
        });
        pollRoutes(departure, recipients, new ArrayList<>(), delivered);
        return allOf(confirmations);
    }

    /** Begins or ends the next owners' wait for these recipients. */
    private void announce(Departure departure, List<ShardRouter> recipients, boolean isOver) {
        ShardRouter source = departure.source();
        recipients.stream()
                .collect(Collectors.groupingBy(
                        ShardRouter::typeName,
                        Collectors.mapping(router -> router.shard().number(), Collectors.toList())))
                .forEach((typeName, shards) -> {
                    StreamItem item = new StreamItem.AwaitSender(
                            source.typeName(), source.shard().number(), departure.epoch(), typeName, shards, isOver);
                    departure
                            .nextOwners()
                            .forEach(member -> node.streamsTo(member).send(0, item));
                });
    }

    /** Returns whether a next owner is still waiting for this node. */
    boolean isAwaited() {
        return unfinishedCount.get() > 0;
    }

    private boolean canDeliverTo(ShardRouter router) {
        return node.hasLease() && node.gracefulLeave().canDeliverTo(router.region());
    }

    private boolean isDelivered(@Nullable NodeId owner) {
        return owner != null
                && (owner.equals(node.self()) || node.streamsTo(owner).isDelivered());
    }

    /** Sends markers behind the requests to each recipient as soon as its route is open. */
    private void pollRoutes(
            Departure departure,
            List<ShardRouter> recipients,
            List<CompletableFuture<?>> reports,
            CompletableFuture<Boolean> delivered) {
        List<ShardRouter> closed = new ArrayList<>();
        List<ShardRouter> settled = new ArrayList<>();
        Map<NodeId, List<ShardRouter>> open = new HashMap<>();
        for (ShardRouter router : recipients) {
            NodeId owner = departure.locateSettledOwner(router);
            (owner == null && canDeliverTo(router) ? closed : settled).add(router);
            if (owner != null && !owner.equals(node.self())) {
                open.computeIfAbsent(owner, first -> new ArrayList<>()).add(router);
            }
        }
        List<CompletableFuture<?>> arrivals = new ArrayList<>();
        open.forEach((owner, routers) -> {
            // A marker can pass only those requests to other shards that are still queued.
            for (ShardRouter router : node.streamsTo(owner).queuedCount() == 0 ? routers.subList(0, 1) : routers) {
                for (int stream = 0; stream < OutboundStreams.PER_NODE; stream++) {
                    arrivals.add(sendMarker(owner, stream, router));
                }
            }
        });
        if (!settled.isEmpty()) {
            reports.add(allOf(arrivals).thenRun(() -> announce(departure, settled, true)));
        }
        if (closed.isEmpty()) {
            CompletableFuture<?> unused = allOf(reports).thenRun(() -> delivered.complete(true));
        } else if (!delivered.isDone()) {
            node.asks()
                    .schedule(
                            POLL_INTERVAL.toNanos(), () -> pollRoutes(departure, closed, reports, delivered), () -> {});
        }
    }

    /** The result completes when the receiver has dispatched what precedes the marker, or after a timeout. */
    private CompletableFuture<?> sendMarker(NodeId receiver, int stream, ShardRouter router) {
        long number = node.nextEpoch();
        CompletableFuture<Boolean> echo = node.cluster().newTimeout(MAX_WAIT);
        echoes.put(number, echo);
        node.streamsTo(receiver)
                .send(
                        stream,
                        new StreamItem.HandBackMarker(
                                router.typeName(), router.shard().number(), number, false));
        return echo.thenRun(() -> echoes.remove(number));
    }

    /** Runs an action once a member has dispatched the statuses that this leaving node has sent to it. */
    void whenReceivedBy(NodeId receiver, Runnable action) {
        long number = node.nextEpoch();
        CompletableFuture<Boolean> echo = new CompletableFuture<>();
        CompletableFuture<?> unused = echo.thenRun(action);
        echoes.put(number, echo);
        node.streamsTo(receiver).send(0, new StreamItem.HandBackMarker(GracefulLeave.PHASE, 0, number, false));
    }

    void onMarkerEchoed(long number) {
        CompletableFuture<Boolean> echo = echoes.get(number);
        if (echo != null) {
            echo.complete(true);
        }
    }

    void onAwaitSender(NodeId from, StreamItem.AwaitSender item) {
        EntityRegion senders = node.gateway(item.entityType());
        EntityRegion receivers = node.gateway(item.recipientType());
        if (senders == null
                || receivers == null
                || item.shard() >= senders.routers().size()) {
            return;
        }
        Wait wait = new Wait(senders.routers().get(item.shard()), from, item.epoch());
        List<ShardRouter> recipients = item.recipientShards().stream()
                .filter(shard -> shard < receivers.routers().size())
                .map(receivers.routers()::get)
                .toList();
        Runnable end = () -> recipients.forEach(router -> router.endWait(wait));
        if (item.isOver()) {
            end.run();
            return;
        }
        recipients.forEach(router -> router.beginWait(wait));
        CompletableFuture<Boolean> expiry =
                waits.computeIfAbsent(wait, first -> node.cluster().newTimeout(MAX_WAIT));
        CompletableFuture<?> unused = expiry.thenRun(end).thenRun(() -> waits.remove(wait));
    }

    void onMemberRemoved(NodeId removed) {
        waits.entrySet().stream()
                .filter(wait -> wait.getKey().formerOwner().equals(removed))
                .sorted(Comparator.comparingLong(wait -> wait.getKey().epoch()))
                .forEach(wait -> wait.getValue().complete(false));
    }

    private static CompletableFuture<?> allOf(Collection<? extends CompletableFuture<?>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new));
    }
}
