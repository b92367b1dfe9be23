package dev.muster.sharding.transport;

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
 * Which message of a stream is next, when large ones travel in pieces and others pass between these. Requests to one entity keep their order, and what
 * says that a shard gets no more requests stays behind all of them.
 *
 * <pre>
 *   queue --+-------------------------------------------> next()
 *       ^   |
 *       |   +--> a line for each entity: large, small, small
 *       |                                  |      |      |
 *       |                               large()   |      |
 *       +---- once that has left -----------------+------+
 * </pre>
 *
 * <p>Not thread safe: an outbound stream owns it.
 */
@Pure
final class SendSequencer {
    private final Predicate<StreamItem> isLarge;
    /** Each begins with a large message. */
    private final Map<Object, Deque<StreamItem>> lanes = new LinkedHashMap<>();
    /** How many requests for a shard are in lines. */
    private final Map<ShardKey, Integer> waitingRequestsByShard = new HashMap<>();
    /** Those that wait for requests in lines. */
    private final List<StreamItem.FlushMarker> waitingMarkers = new ArrayList<>();
    /** What has waited behind a large message that has left; there may be large ones among it. */
    private final Deque<StreamItem> released = new ArrayDeque<>();

    private record EntityKey(String type, String id) {}

    private record ShardKey(String type, int shard) {}

    SendSequencer(Predicate<StreamItem> isLarge) {
        this.isLarge = isLarge;
    }

    /** Takes the message that is next and travels at once, from {@code queue} if none is in front of that; null when there is none. */
    @Nullable
    StreamItem pollSmall(Supplier<@Nullable StreamItem> queue) {
        StreamItem item = released.isEmpty() ? queue.get() : released.remove();
        while (item != null && parkIfBlocked(item)) {
            item = released.isEmpty() ? queue.get() : released.remove();
        }
        return item;
    }

    /** The large message whose pieces are next, until it {@link #finishLarge}; null when there is none. */
    @Nullable
    StreamItem peekLarge() {
        return lanes.isEmpty() ? null : lanes.values().iterator().next().element();
    }

    /** All pieces of the large message were sent, or it was refused: what is behind it is in front of the queue now. */
    void finishLarge() {
        Iterator<Deque<StreamItem>> first = lanes.values().iterator();
        Deque<StreamItem> lane = first.next();
        first.remove();
        lane.forEach(this::decrementWaitingRequests);
        lane.remove();
        released.addAll(lane);
        waitingMarkers.removeIf(flushMarker ->
                !waitingRequestsByShard.containsKey(shardKeyOf(flushMarker)) && released.add(flushMarker));
    }

    /** Takes any message, large or not; null when there is none. */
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
        if (item instanceof StreamItem.FlushMarker flushMarker) {
            return waitingRequestsByShard.containsKey(shardKeyOf(flushMarker)) && waitingMarkers.add(flushMarker);
        }
        boolean opensLane = isLarge.test(item);
        if (lanes.isEmpty() && !opensLane) {
            return false;
        }
        Object key = item instanceof StreamItem.Request request
                ? new EntityKey(
                        request.delivery().entityType(), request.delivery().entityId())
                : new Object(); // others have no order
        if (!opensLane && !lanes.containsKey(key)) {
            return false;
        }
        lanes.computeIfAbsent(key, absent -> new ArrayDeque<>()).add(item);
        if (item instanceof StreamItem.Request request) {
            waitingRequestsByShard.merge(shardKeyOf(request), 1, Integer::sum);
        }
        return true;
    }

    private void decrementWaitingRequests(StreamItem item) {
        if (item instanceof StreamItem.Request request) {
            waitingRequestsByShard.computeIfPresent(
                    shardKeyOf(request), (shard, count) -> count == 1 ? null : count - 1);
        }
    }

    private static ShardKey shardKeyOf(StreamItem.Request request) {
        return new ShardKey(request.delivery().entityType(), request.shard());
    }

    private static ShardKey shardKeyOf(StreamItem.FlushMarker flushMarker) {
        return new ShardKey(flushMarker.entityType(), flushMarker.shard());
    }
}
