package dev.muster.sharding.cluster.transport;

import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which message a stream sends next. Other messages may pass a large message, which is sent in chunks, and a
 * tell that the receiver has {@linkplain Pauses paused}. The asks and tells to one entity keep their order, and a marker
 * stays behind the earlier items of its shard.
 *
 * <p>A message that has to wait opens a <em>lane</em> for its entity, in which later requests to that entity wait too.
 * Stored messages, polls and handed-back requests have a lane of their own, so they never wait behind a paused tell.
 * The first message of a lane determines where the lane is:
 *
 * <pre>
 * queue --+-----------------------------------+--&gt; pollSmall()
 *         |                                   |
 *         +--&gt; ready --+----------------------+--&gt; large --&gt; peekLarge()
 *                      |                      |
 *                      +--&gt; paused --&gt; resuming
 * </pre>
 *
 * <p>A lane that was paused is <em>throttled</em> until it is empty. Throttled lanes resume in rounds, as in TCP's slow
 * start: together they may send an allowance, which doubles with each round that the receiver has acknowledged. A marker
 * exempts the earlier items of its shard from all this, because a hand-off must not wait for a slow entity.
 *
 * <p>Not thread safe; it is confined to an outbound stream.
 */
@Pure
final class SendSequencer {
    static final long FIRST_ROUND_BYTES = 32 << 10;
    private static final long MAX_ROUND_BYTES = 4 << 20;

    private final Predicate<StreamItem> isLarge;
    private final ThrottleListener listener;
    /** All lanes. None is empty, and each is in exactly one of the four collections below. */
    private final Map<Object, Lane> lanes = new LinkedHashMap<>();
    /** The lanes whose first message has not been examined yet. */
    private final Deque<Lane> ready = new ArrayDeque<>();
    /** The lanes that start with a large message. The first one is being sent. */
    private final Deque<Lane> large = new ArrayDeque<>();
    /** The lanes of the entities that the receiver has paused by name. */
    private final Set<Lane> paused = new LinkedHashSet<>();
    /** The lanes that wait for an allowance, or for the end of a pause of all tells. */
    private final Set<Lane> resuming = new LinkedHashSet<>();

    private final List<WaitingMarker> waitingMarkers = new ArrayList<>();
    private final Deque<StreamItem> releasedMarkers = new ArrayDeque<>();

    private Pauses pauses = Pauses.NONE;
    private long roundBytes = FIRST_ROUND_BYTES;
    private long allowanceBytes = FIRST_ROUND_BYTES;
    private long nextNumber;

    /** Observes the content of throttled lanes. */
    @FunctionalInterface
    interface ThrottleListener {
        /** Called with a sign of 1 when a request becomes throttled, and -1 when it leaves its lane. */
        void onThrottled(StreamItem.Request request, int sign);
    }

    /** An item in a lane, numbered in the order of arrival. */
    private record Entry(StreamItem item, long number) {}

    /** The key of the lane for an entity's items other than asks and tells. */
    private record UnpausedKey(EntityKey entity) {}

    private static final class Lane {
        private final Object key;
        private final Deque<Entry> entries = new ArrayDeque<>(2);
        private boolean isThrottled;
        /** Entries with a lower number are sent regardless of pauses. */
        private long exemptBefore;

        Lane(Object key) {
            this.key = key;
        }

        StreamItem first() {
            return entries.element().item();
        }
    }

    private static final class WaitingMarker {
        private final StreamItem.Marker marker;
        private final long number;
        private int itemsAhead;

        WaitingMarker(StreamItem.Marker marker, long number) {
            this.marker = marker;
            this.number = number;
        }

        boolean waitsFor(Entry entry) {
            return entry.number() < number
                    && entry.item() instanceof StreamItem.OfEntity request
                    && request.shard() == marker.shard()
                    && request.delivery().entityType().equals(marker.entityType());
        }
    }

    SendSequencer(Predicate<StreamItem> isLarge, ThrottleListener listener) {
        this.isLarge = isLarge;
        this.listener = listener;
    }

    /**
     * Returns the next message that needs no chunking, or null if none may be sent. Lanes take precedence over {@code
     * queue}.
     */
    @Nullable
    StreamItem pollSmall(Supplier<@Nullable StreamItem> queue) {
        StreamItem next = releasedMarkers.poll();
        while (next == null) {
            if (!ready.isEmpty()) {
                next = examine(ready.remove());
            } else if (allowanceBytes > 0 && hasResumingLanes()) {
                next = resumeNextLane();
            } else {
                StreamItem item = queue.get();
                if (item == null) {
                    return null;
                }
                next = parkIfBlocked(item) ? null : item;
            }
        }
        return next;
    }

    /**
     * Returns the large message whose chunks are sent next, or null if there is none. The result stays the same until
     * {@link #finishLarge} is called.
     */
    @Nullable
    StreamItem peekLarge() {
        return large.isEmpty() ? null : large.element().first();
    }

    /** Called when the large message has been fully sent or rejected. */
    void finishLarge() {
        removeFirst(large.remove());
    }

    /** Applies the pauses of the latest credit. */
    void setPauses(Pauses latest) {
        if (latest.equals(pauses)) {
            return;
        }
        boolean resumesAll = pauses.allTells() && !latest.allTells();
        pauses = latest;
        boolean resumesSome = paused.removeIf(lane -> !isPausedByName(lane) && resuming.add(lane));
        if (resumesAll || resumesSome) {
            roundBytes = FIRST_ROUND_BYTES;
            allowanceBytes = roundBytes;
        }
        while (large.size() > 1) {
            ready.addFirst(large.removeLast()); // These have not been started, so they can still be paused.
        }
    }

    /** Returns whether throttled lanes have used up their allowance and wait for {@link #startNextRound}. */
    boolean isRoundComplete() {
        return allowanceBytes <= 0 && hasResumingLanes();
    }

    /** Called when the receiver has acknowledged everything that was sent in the completed round. */
    void startNextRound() {
        roundBytes = Math.min(MAX_ROUND_BYTES, 2 * roundBytes);
        allowanceBytes = roundBytes;
    }

    /** Removes and returns everything that has been taken from the queue and is still waiting. */
    List<StreamItem> removeAll() {
        List<StreamItem> items = new ArrayList<>();
        for (Lane lane : List.copyOf(lanes.values())) {
            while (!lane.entries.isEmpty()) {
                items.add(removeFirst(lane));
            }
        }
        items.addAll(releasedMarkers);
        releasedMarkers.clear();
        ready.clear();
        large.clear();
        paused.clear();
        resuming.clear();
        return items;
    }

    private boolean hasResumingLanes() {
        return !resuming.isEmpty() && !pauses.allTells();
    }

    private boolean isPausedByName(Lane lane) {
        return lane.key instanceof EntityKey entity && pauses.entities().contains(entity);
    }

    private @Nullable StreamItem examine(Lane lane) {
        Entry first = lane.entries.element();
        boolean mustWait = lane.key instanceof EntityKey entity
                && isTell(first.item())
                && first.number() >= lane.exemptBefore
                && (lane.isThrottled || pauses.covers(entity));
        if (!mustWait) {
            return take(lane);
        }
        if (!lane.isThrottled) {
            lane.isThrottled = true;
            lane.entries.forEach(entry -> notifyIfThrottled(lane, entry.item(), 1));
        }
        (isPausedByName(lane) ? paused : resuming).add(lane);
        return null;
    }

    private @Nullable StreamItem resumeNextLane() {
        Iterator<Lane> oldest = resuming.iterator();
        Lane lane = oldest.next();
        oldest.remove();
        if (isPausedByName(lane)) {
            paused.add(lane);
            return null;
        }
        allowanceBytes -= ((StreamItem.Request) lane.first()).delivery().estimatedBytes();
        return take(lane);
    }

    /** Returns the first message of a lane if it is small, and otherwise lines it up for chunking. */
    private @Nullable StreamItem take(Lane lane) {
        if (isLarge.test(lane.first())) {
            large.add(lane);
            return null;
        }
        return removeFirst(lane);
    }

    private StreamItem removeFirst(Lane lane) {
        Entry entry = lane.entries.remove();
        notifyIfThrottled(lane, entry.item(), -1);
        if (lane.entries.isEmpty()) {
            lanes.remove(lane.key);
        } else {
            ready.add(lane);
        }
        for (Iterator<WaitingMarker> markers = waitingMarkers.iterator(); markers.hasNext(); ) {
            WaitingMarker waiting = markers.next();
            if (waiting.waitsFor(entry) && --waiting.itemsAhead == 0) {
                markers.remove();
                releasedMarkers.add(waiting.marker);
            }
        }
        return entry.item();
    }

    private boolean parkIfBlocked(StreamItem item) {
        if (item instanceof StreamItem.Marker marker) {
            return parkMarkerIfBlocked(marker);
        }
        boolean needsChunking = isLarge.test(item);
        if (lanes.isEmpty() && !needsChunking && pauses.isEmpty()) {
            return false;
        }
        Object key = laneKeyOf(item);
        Lane lane = lanes.get(key);
        if (lane == null) {
            if (!needsChunking && !(key instanceof EntityKey entity && isTell(item) && pauses.covers(entity))) {
                return false;
            }
            lane = new Lane(key);
            lanes.put(key, lane);
            ready.add(lane);
        }
        lane.entries.add(new Entry(item, nextNumber++));
        notifyIfThrottled(lane, item, 1);
        return true;
    }

    private boolean parkMarkerIfBlocked(StreamItem.Marker marker) {
        WaitingMarker waiting = new WaitingMarker(marker, nextNumber);
        for (Lane lane : lanes.values()) {
            if (waiting.waitsFor(lane.entries.element())) { // An entity belongs to one shard.
                waiting.itemsAhead += lane.entries.size();
                exempt(lane);
            }
        }
        return waiting.itemsAhead > 0 && waitingMarkers.add(waiting);
    }

    private void exempt(Lane lane) {
        lane.exemptBefore = nextNumber;
        if (paused.remove(lane) || resuming.remove(lane)) {
            ready.add(lane);
        }
    }

    private void notifyIfThrottled(Lane lane, StreamItem item, int sign) {
        if (lane.isThrottled && item instanceof StreamItem.Request request) {
            listener.onThrottled(request, sign);
        }
    }

    private static Object laneKeyOf(StreamItem item) {
        if (!(item instanceof StreamItem.OfEntity request)) {
            return new Object(); // Other items need no ordering.
        }
        EntityKey entity = EntityKey.of(request.delivery());
        return item instanceof StreamItem.Request && request.delivery().isFromCaller()
                ? entity
                : new UnpausedKey(entity);
    }

    private static boolean isTell(StreamItem item) {
        return item instanceof StreamItem.Request request
                && request.delivery().replyTo().isOneWay();
    }
}
