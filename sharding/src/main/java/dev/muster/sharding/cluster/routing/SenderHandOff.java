package dev.muster.sharding.cluster.routing;

import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.membership.NodeId;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.sharding.cluster.handoff.SenderWaits.Source;
import dev.muster.sharding.cluster.handoff.SenderWaits.Wait;
import dev.muster.sharding.cluster.transport.OutboundStreams;
import dev.muster.sharding.cluster.transport.StreamItem;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the asks and tells of an entity in order while that entity moves to another node. Thread safe.
 *
 * <p>When a shard stops, the last requests of its entities may still be held on this node or be on their way, and those
 * from the next owner could overtake them. The shard cannot wait for them, because their recipients may be moving too,
 * and waiting for it in turn. It therefore announces which shards these requests are for, and stops once all
 * possible next owners have confirmed that. The next owner runs the entities as usual, because a recipient may be waiting for them.
 * It only holds their requests to each of those shards, until this node reports that the earlier ones are in their
 * mailboxes, or is removed. A wait also ends if it is not renewed, as when this node is cut off.
 *
 * <p>If such a recipient then moves before it has handled them, its owner forwards them as orphans; see {@link
 * QueueHandBack}. It announces that in the same way, and all members confirm it.
 */
final class SenderHandOff {
    private final ShardingNode node;
    private final AtomicInteger unfinishedCount = new AtomicInteger();

    /** The markers whose echo is awaited, by the number that each has in place of an ownership epoch. */
    private final Map<Long, Echo> echoes = new ConcurrentSkipListMap<>();

    /** The routers that observe each wait which another node has announced, with the latest timeout of each. */
    @GuardedBy("this")
    private final Map<Wait, Map<ShardRouter, CompletableFuture<Boolean>>> waits = new LinkedHashMap<>();

    private record Echo(NodeId from, CompletableFuture<Boolean> arrival, boolean endsWithMember) {}

    /** The requests that this node still has to deliver after one of its shards has stopped. */
    private final class Departure {
        private final ShardRouter stopped;
        private final Wait wait;
        private final Set<NodeId> waitingMembers;

        @GuardedBy("this")
        private final Set<ShardRouter> undelivered = new TreeSet<>(ShardRouter.BY_NAME);

        Departure(ShardRouter stopped, Wait wait, Collection<ShardRouter> recipients) {
            this.stopped = stopped;
            this.wait = wait;
            this.waitingMembers = new TreeSet<>(node.gracefulLeave().membersThatTakeWork());
            undelivered.addAll(recipients);
        }

        /** Returns a future that completes when some of the members have begun to wait, or are silent. */
        CompletableFuture<?> announce(Predicate<NodeId> mustConfirm) {
            unfinishedCount.incrementAndGet();
            renew();
            return allOf(waitingMembers.stream()
                    .filter(mustConfirm)
                    .map(member -> sendMarker(
                            member,
                            0,
                            stopped,
                            node.cluster().newTimeout(node.deadlines().movedSender())))
                    .toList());
        }

        private synchronized void renew() {
            if (!undelivered.isEmpty()) {
                report(undelivered, false);
                node.cluster().schedule(node.deadlines().movedSender().dividedBy(2), this::renew);
            }
        }

        /** Ends the wait for these recipients once their owner has dispatched all that has been sent to them. */
        void confirmArrival(@Nullable NodeId owner, List<ShardRouter> routers) {
            List<CompletableFuture<?>> arrivals = new ArrayList<>();
            if (owner != null && !owner.equals(node.self())) {
                // A marker can pass only those requests to other shards that are still queued.
                for (ShardRouter router : node.streamsTo(owner).queuedCount() == 0 ? routers.subList(0, 1) : routers) {
                    for (int stream = 0; stream < OutboundStreams.PER_NODE; stream++) {
                        arrivals.add(sendMarker(owner, stream, router, new CompletableFuture<>()));
                    }
                }
            }
            CompletableFuture<?> unused = allOf(arrivals).thenRun(() -> {
                if (owner == null
                        || node.members().contains(owner)
                        || !node.cluster().isMember()) {
                    onDelivered(routers);
                } else { // The streams to a removed owner return their unsent requests, which then go to the next.
                    node.cluster().schedule(node.deadlines().repeat(), () -> routers.forEach(this::confirmAgain));
                }
            });
        }

        private void confirmAgain(ShardRouter router) {
            router.whenSettled(List.of(), owner -> confirmArrival(owner, List.of(router)));
        }

        private synchronized void onDelivered(List<ShardRouter> routers) {
            routers.forEach(undelivered::remove);
            report(routers, true);
            if (undelivered.isEmpty()) {
                unfinishedCount.decrementAndGet();
            }
        }

        private void report(Collection<ShardRouter> recipients, boolean isOver) {
            Source source = wait.source() == null ? new Source("", 0) : wait.source();
            recipients.stream()
                    .collect(Collectors.groupingBy(
                            ShardRouter::typeName,
                            TreeMap::new,
                            Collectors.mapping(router -> router.shard().number(), Collectors.toList())))
                    .forEach((typeName, shards) -> {
                        StreamItem item = new StreamItem.AwaitSender(
                                source.typeName(), source.shard(), wait.epoch(), typeName, shards, isOver);
                        waitingMembers.forEach(member -> node.streamsTo(member).send(0, item));
                    });
        }
    }

    SenderHandOff(ShardingNode node) {
        this.node = node;
    }

    /**
     * Called when the last entity of a shard has stopped on this node.
     *
     * @param hasOrphans whether this node forwards requests to the shard for entities that have left their nodes
     * @return completes when the shard may start on another node
     */
    CompletableFuture<?> onEntitiesStopped(ShardRouter stopped, long epoch, boolean hasOrphans) {
        List<ShardRouter> recipients = stopped.takeRecipients();
        if (!node.cluster().isMember() || !node.gracefulLeave().mayStartElsewhere(stopped.typeName())) {
            return CompletableFuture.allOf();
        }
        CompletableFuture<?> ofSenders = departAsSender(stopped, epoch, recipients);
        if (!hasOrphans) {
            return ofSenders;
        }
        stopped.onForwardingStarted();
        Departure forwarding = new Departure(stopped, new Wait(null, node.self(), epoch), List.of(stopped));
        CompletableFuture<?> ofForwarding = forwarding.announce(member -> true);
        stopped.whenSettled(List.of(), owner -> forwarding.confirmArrival(owner, List.of(stopped)));
        return CompletableFuture.allOf(ofSenders, ofForwarding);
    }

    /** The next owner may have joined too late to hear of the waits that this node observes, so it inherits them. */
    private CompletableFuture<?> departAsSender(ShardRouter stopped, long epoch, List<ShardRouter> used) {
        Source source = stopped.asSource();
        Map<Wait, List<ShardRouter>> earlier = findWaits(wait -> wait.source() == null || source.equals(wait.source()));
        Set<ShardRouter> recipients = new TreeSet<>(ShardRouter.BY_NAME);
        recipients.addAll(used);
        earlier.values().forEach(recipients::addAll);
        recipients.removeIf(router -> !node.gracefulLeave().canDeliverTo(router.region())
                || isDelivered(router.settledOwner(earlier.keySet())));
        if (recipients.isEmpty()) {
            return CompletableFuture.allOf();
        }
        Departure departure = new Departure(stopped, new Wait(source, node.self(), epoch), recipients);
        CompletableFuture<?> announced = departure.announce(member -> node.mayHost(member, stopped.typeName()));
        Map<NodeId, List<ShardRouter>> byOwner = new TreeMap<>();
        for (ShardRouter router : recipients) {
            NodeId settled = router.settledOwner(earlier.keySet());
            if (settled == null) {
                router.whenSettled(earlier.keySet(), owner -> departure.confirmArrival(owner, List.of(router)));
            } else {
                byOwner.computeIfAbsent(settled, first -> new ArrayList<>()).add(router);
            }
        }
        byOwner.forEach(departure::confirmArrival);
        return announced;
    }

    /** Returns whether another member is still waiting for this node. */
    boolean isAwaited() {
        return unfinishedCount.get() > 0;
    }

    private boolean isDelivered(@Nullable NodeId owner) {
        return owner != null
                && (owner.equals(node.self()) || node.streamsTo(owner).isDelivered());
    }

    /** Completes {@code arrival} when the receiver has dispatched what precedes the marker, or has been removed. */
    private CompletableFuture<?> sendMarker(
            NodeId receiver, int stream, ShardRouter router, CompletableFuture<Boolean> arrival) {
        long number = node.nextEpoch();
        echoes.put(number, new Echo(receiver, arrival, true));
        node.streamsTo(receiver)
                .send(
                        stream,
                        new StreamItem.HandBackMarker(
                                router.typeName(), router.shard().number(), number, false));
        if (!node.members().contains(receiver)) {
            arrival.complete(false);
        }
        return arrival.thenRun(() -> echoes.remove(number));
    }

    /** Runs an action once a member has dispatched the statuses that this leaving node has sent to it. */
    void whenReceivedBy(NodeId receiver, Runnable action) {
        long number = node.nextEpoch();
        CompletableFuture<Boolean> echo = new CompletableFuture<>();
        CompletableFuture<?> unused = echo.thenRun(action);
        echoes.put(number, new Echo(receiver, echo, false));
        node.streamsTo(receiver).send(0, new StreamItem.HandBackMarker(GracefulLeave.PHASE, 0, number, false));
    }

    void onMarkerEchoed(long number) {
        Echo echo = echoes.get(number);
        if (echo != null) {
            echo.arrival().complete(true);
        }
    }

    void onAwaitSender(NodeId from, StreamItem.AwaitSender item) {
        EntityRegion receivers = node.gateway(item.recipientType());
        if (receivers == null) {
            return;
        }
        Source source = item.entityType().isEmpty() ? null : new Source(item.entityType(), item.shard());
        Wait wait = new Wait(source, from, item.epoch());
        List<ShardRouter> recipients = item.recipientShards().stream()
                .filter(shard -> shard < receivers.routers().size())
                .map(receivers.routers()::get)
                .toList();
        EntityRegion senders = node.gateway(item.entityType());
        if (item.isOver()) {
            end(wait, recipients);
        } else if (source == null) {
            begin(wait, RequestDelivery.NO_STAY, recipients);
        } else if (senders != null && source.shard() < senders.routers().size()) {
            begin(wait, senders.routers().get(source.shard()).currentOrNextStay(), recipients);
        }
    }

    private synchronized void begin(Wait wait, int firstStay, List<ShardRouter> recipients) {
        CompletableFuture<Boolean> expiry =
                node.cluster().newTimeout(node.deadlines().movedSender());
        for (ShardRouter router : recipients) {
            if (waits.computeIfAbsent(wait, first -> new LinkedHashMap<>()).put(router, expiry) == null) {
                router.beginWait(wait, firstStay);
            }
        }
        CompletableFuture<?> unused = expiry.thenRun(() -> expire(wait, expiry));
    }

    private synchronized void expire(Wait wait, CompletableFuture<Boolean> expiry) {
        Map<ShardRouter, CompletableFuture<Boolean>> expiries = waits.getOrDefault(wait, Map.of());
        end(
                wait,
                expiries.keySet().stream()
                        .filter(router -> expiries.get(router) == expiry)
                        .toList());
    }

    private synchronized void end(Wait wait, List<ShardRouter> recipients) {
        Map<ShardRouter, CompletableFuture<Boolean>> observers = waits.get(wait);
        if (observers == null) {
            return;
        }
        for (ShardRouter router : recipients) {
            if (observers.remove(router) != null) {
                router.endWait(wait);
            }
        }
        if (observers.isEmpty()) {
            waits.remove(wait);
        }
    }

    private synchronized Map<Wait, List<ShardRouter>> findWaits(Predicate<Wait> condition) {
        Map<Wait, List<ShardRouter>> found = new LinkedHashMap<>();
        waits.forEach((wait, observers) -> {
            if (condition.test(wait)) {
                found.put(wait, List.copyOf(observers.keySet()));
            }
        });
        return found;
    }

    void onMemberRemoved(NodeId removed) {
        findWaits(wait -> wait.formerOwner().equals(removed)).forEach(this::end);
        echoes.values().stream()
                .filter(echo -> echo.endsWithMember() && echo.from().equals(removed))
                .toList()
                .forEach(echo -> echo.arrival().complete(false));
    }

    private static CompletableFuture<?> allOf(Collection<? extends CompletableFuture<?>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new));
    }
}
