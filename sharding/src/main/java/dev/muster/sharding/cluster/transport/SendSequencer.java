package dev.muster.sharding.cluster.transport;

import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which message a stream sends next, given that large messages are sent in chunks and other messages may pass
 * them. Requests to one entity keep their order, and a flush marker stays behind all requests to its shard.
 *
 * <p>A large message opens a <em>lane</em> for its entity, in which later requests to that entity wait:
 *
 * <pre>
 * queue --+------------------------------------------&gt; pollSmall()
 *     ^   |
 *     |   +--&gt; one lane per entity: large, small, small
 *     |                               |      |      |
 *     |                         peekLarge()  |      |
 *     +---- after finishLarge() -------------+------+
 * </pre>
 *
 * <p>Not thread safe; it is confined to an outbound stream.
 */
@Pure
final class SendSequencer {
    private final Predicate<StreamItem> isLarge;
    /** Each lane starts with a large message. */
    private final Map<Object, Deque<StreamItem>> lanes = new LinkedHashMap<>();
    /** The number of requests that are waiting in lanes, for each shard. */
    private final Map<ShardKey, Integer> waitingRequestsByShard = new HashMap<>();
    /** The flush markers that must wait for requests in lanes. */
    private final List<StreamItem.Marker> waitingMarkers = new ArrayList<>();
    /** The items that waited behind a finished large message. They may include other large messages. */
    private final Deque<StreamItem> released = new ArrayDeque<>();

    private record EntityKey(String type, String id) {}

    private record ShardKey(String type, int shard) {}

    SendSequencer(Predicate<StreamItem> isLarge) {
        this.isLarge = isLarge;
    }

    /**
     * Returns the next message that needs no chunking, or null if there is none. Released items take precedence over
     * {@code queue}.
     */
    @Nullable
    StreamItem pollSmall(Supplier<@Nullable StreamItem> queue) {
        StreamItem item = released.isEmpty() ? queue.get() : released.remove();
        while (item != null && parkIfBlocked(item)) {
            item = released.isEmpty() ? queue.get() : released.remove();
        }
        return item;
    }

    /**
     * Returns the large message whose chunks are sent next, or null if there is none. The result stays the same until
     * {@link #finishLarge} is called.
     */
    @Nullable
    StreamItem peekLarge() {
        return lanes.isEmpty() ? null : lanes.values().iterator().next().element();
    }

    /** Called when the large message has been fully sent or rejected. The items behind it move ahead of the queue. */
    void finishLarge() {
        Iterator<Deque<StreamItem>> first = lanes.values().iterator();
        Deque<StreamItem> lane = first.next();
        first.remove();
        lane.forEach(this::decrementWaitingRequests);
        lane.remove();
        released.addAll(lane);
        waitingMarkers.removeIf(
                marker -> !waitingRequestsByShard.containsKey(shardKeyOf(marker)) && released.add(marker));
    }

    /** Removes and returns any message, large or small, or null if there is none. */
    @Nullable
    StreamItem pollAny(Supplier<@Nullable StreamItem> queue) {
        StreamItem large = peekLarge();
        if (large != null) {
            finishLarge();
            return large;
        }
        return released.isEmpty() ? queue.get() : released.remove();
    }

    private boolean parkIfBlocked(StreamItem item) {
        if (item instanceof StreamItem.Marker marker) {
            return waitingRequestsByShard.containsKey(shardKeyOf(marker)) && waitingMarkers.add(marker);
        }
        boolean opensLane = isLarge.test(item);
        if (lanes.isEmpty() && !opensLane) {
            return false;
        }
        Object key = item instanceof StreamItem.OfEntity request
                ? new EntityKey(
                        request.delivery().entityType(), request.delivery().entityId())
                : new Object(); // Other items need no ordering.
        if (!opensLane && !lanes.containsKey(key)) {
            return false;
        }
        lanes.computeIfAbsent(key, absent -> new ArrayDeque<>()).add(item);
        if (item instanceof StreamItem.OfEntity request) {
            waitingRequestsByShard.merge(shardKeyOf(request), 1, Integer::sum);
        }
        return true;
    }

    private void decrementWaitingRequests(StreamItem item) {
        if (item instanceof StreamItem.OfEntity request) {
            waitingRequestsByShard.computeIfPresent(
                    shardKeyOf(request), (shard, count) -> count == 1 ? null : count - 1);
        }
    }

    private static ShardKey shardKeyOf(StreamItem.OfEntity request) {
        return new ShardKey(request.delivery().entityType(), request.shard());
    }

    private static ShardKey shardKeyOf(StreamItem.Marker marker) {
        return new ShardKey(marker.entityType(), marker.shard());
    }
}
