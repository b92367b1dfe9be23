package dev.muster.sharding.cluster.routing;

import dev.muster.entities.entity.SiblingWaits;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.membership.NodeId;
import dev.muster.sharding.cluster.transport.RemoteSender;
import dev.muster.sharding.cluster.transport.StreamItem;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Moves the requests that a stopping shard has not handled to its next owner, by way of their senders. Each sender is
 * holding its later requests, so it can restore the order by putting the returned ones in front. That works only if it
 * has them all before it finds the next owner. The shard therefore sends a marker behind them on each stream, and does
 * not stop until the markers have been echoed.
 *
 * <p>Which senders take their requests back is decided once. Otherwise one request might be handled here after an
 * earlier one had left. The tells of a sender that has been removed are passed on by this node.
 *
 * <p>So are the <em>orphans</em>, whose sending entity has left its node. Its later requests return to another node, so
 * neither node could restore their order. All members hold their requests until the orphans have arrived. Thread safe.
 */
final class QueueHandBack {
    private final ShardRouter router;
    private final ShardingNode node;
    private final long epoch;
    private final boolean hasNextOwner;
    private final Set<NodeId> takers;
    private final Set<NodeId> remainingMembers = ConcurrentHashMap.newKeySet();
    private final Set<Stream> unconfirmed = ConcurrentHashMap.newKeySet();

    /** The stays that each sender has reported as present when it flushed. */
    private final Map<NodeId, List<Integer>> presentStays;

    private volatile boolean hasOrphans;

    private record Stream(NodeId node, int number) {}

    QueueHandBack(ShardRouter router, long epoch, Map<NodeId, List<Integer>> presentStays) {
        this.presentStays = Map.copyOf(presentStays);
        this.router = router;
        this.node = router.region().node();
        this.epoch = epoch;
        this.hasNextOwner = node.gracefulLeave().hasNextOwner(typeName());
        this.takers = node.gracefulLeave().membersThatTakeWork();
        remainingMembers.addAll(node.members());
    }

    /**
     * Returns the function that hands a request back, given the members that have not been removed. It returns false if
     * the request has to be handled here, because nobody would pass it on or because its sender waits for it.
     */
    Predicate<RequestDelivery> except(SiblingWaits waits) {
        Set<NodeId> fixed = Set.copyOf(remainingMembers);
        return delivery -> router.mayHandBack(delivery, waits) && tryHandBack(delivery, fixed);
    }

    private boolean tryHandBack(RequestDelivery delivery, Set<NodeId> members) {
        RequestObstacle obstacle = obstacleOf(delivery, members);
        return switch (obstacle.fateOf(delivery.isTell())) {
            case WAITS, RUNS, PASSES_IF_STALLED -> false;
            case MOVES -> {
                move(delivery, obstacle, members);
                yield true;
            }
            case REFUSED -> {
                node.counters().undeliveredRequests.increment();
                if (delivery.replyTo() instanceof RemoteSender sender && members.contains(sender.from())) {
                    delivery.replyTo()
                            .fail(
                                    ReplyStatus.NOT_OWNER,
                                    delivery.label()
                                            + " has moved, and so has the entity that sent this request; nothing was stored");
                }
                yield true;
            }
        };
    }

    private RequestObstacle obstacleOf(RequestDelivery delivery, Set<NodeId> members) {
        if (!hasNextOwner) {
            return RequestObstacle.NO_NEXT_OWNER;
        }
        if (!(delivery.replyTo() instanceof RemoteSender sender)) {
            return RequestObstacle.SHARD_MOVING;
        }
        if (!members.contains(sender.from()) || isOrphan(delivery, members)) {
            return RequestObstacle.SENDER_GONE;
        }
        // A node that has closed can still ask, which would overtake the tells that were passed on for it.
        return takers.contains(sender.from()) && !node.gracefulLeave().view().hasClosed(sender.from())
                ? RequestObstacle.SHARD_MOVING
                : RequestObstacle.NO_NEXT_OWNER;
    }

    private boolean isOrphan(RequestDelivery delivery, Set<NodeId> members) {
        int stay = delivery.senderStay();
        if (stay == RequestDelivery.NO_STAY || stay == RequestDelivery.ENDED_STAY) {
            return stay == RequestDelivery.ENDED_STAY;
        }
        if (!(delivery.replyTo() instanceof RemoteSender sender)) {
            return !router.presentStays().contains(stay);
        }
        List<Integer> present = presentStays.get(sender.from());
        return !members.contains(sender.from()) || (present != null && !present.contains(stay));
    }

    boolean hasOrphans() {
        return hasOrphans;
    }

    private void move(RequestDelivery delivery, RequestObstacle obstacle, Set<NodeId> members) {
        boolean isOrphan = isOrphan(delivery, members);
        if (isOrphan) {
            hasOrphans = true;
        }
        if (obstacle == RequestObstacle.SENDER_GONE) {
            takeBackLocally(delivery.withReplyTo(router.region().tellReplyTo())
                    .withPurpose(delivery.purposeForOtherNode())
                    .withSender(null, isOrphan ? RequestDelivery.ENDED_STAY : RequestDelivery.NO_STAY));
        } else if (delivery.replyTo() instanceof RemoteSender sender) {
            unconfirmed.add(new Stream(sender.from(), sender.stream()));
            sender.handBack(router.shard().number(), epoch, delivery);
        } else {
            takeBackLocally(delivery);
        }
        node.counters().handedBackRequests.increment();
    }

    private void takeBackLocally(RequestDelivery delivery) {
        router.takeBack(node.self(), epoch, delivery);
    }

    /** Is called when all entities have stopped, so that nothing more is handed back. */
    void sendMarkers() {
        StreamItem marker =
                new StreamItem.HandBackMarker(typeName(), router.shard().number(), epoch, false);
        unconfirmed.forEach(stream -> node.streamsTo(stream.node()).send(stream.number(), marker));
    }

    void onMarkerEchoed(NodeId from, int stream) {
        unconfirmed.remove(new Stream(from, stream));
    }

    void onMemberRemoved(NodeId removed) {
        remainingMembers.remove(removed);
        unconfirmed.removeIf(stream -> stream.node().equals(removed));
    }

    /** Returns the senders that may not have received their requests yet. */
    Collection<NodeId> unconfirmedSenders() {
        return unconfirmed.stream().map(Stream::node).distinct().sorted().toList();
    }

    private String typeName() {
        return router.region().typeContext().typeName();
    }
}
