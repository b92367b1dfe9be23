package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.RequestDelivery;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Accounts for the items that wait in one outbound stream, and decides whether there is room for more.
 *
 * <p>The stream is one holder in the {@link MemoryBudget}. The requests of an entity that the receiver has paused are
 * another holder and do not count toward the stream's limits, so that they cannot crowd out the other entities.
 *
 * <p>Any thread may add items and check for room. Only the send task removes and throttles them.
 */
final class UnsentItems implements SendSequencer.ThrottleListener {
    /** The budget is charged for whole blocks, and a holder may always fill its first one. */
    static final int BLOCK_BYTES = 16 << 10;

    /** A reply without its value and text, and its queue node. */
    private static final int REPLY_BYTES = 128;
    /** However small the budget is, it has room for two replies of the maximum size. */
    private static final long MIN_REPLY_LIMIT_BYTES = 32 << 20;

    private final MemoryBudget budget;
    private final Account requests = new Account(MemoryUse.UNSENT_REQUESTS);
    private final Account replies = new Account(MemoryUse.UNSENT_REPLIES);
    /** Markers and handed-back requests, which are never refused and take no room from the stream's own requests. */
    private final Account handOffs = new Account(MemoryUse.UNSENT_REQUESTS);

    /** The batches that are kept until they are acknowledged. The window bounds them, and they count as no items. */
    private final Account inFlight = new Account(MemoryUse.UNSENT_REQUESTS);

    private final Collection<StreamItem.FlushMarker> flushes = new ConcurrentLinkedQueue<>();
    private final Map<EntityKey, Long> throttledBytesByEntity = new ConcurrentHashMap<>();
    private final AtomicInteger throttledCount = new AtomicInteger();
    private final AtomicLong throttledBytes = new AtomicLong();
    private final SpareSlots spareSlots = new SpareSlots();
    private volatile long removedRequests;

    /** The items of one kind. */
    private final class Account {
        private final MemoryUse use;
        private final AtomicInteger count = new AtomicInteger();
        private final AtomicLong bytes = new AtomicLong();
        /** Removed since the last commit. Confined to the send task. */
        private int removedCount;
        /** Confined to the send task. */
        private long removedBytes;

        Account(MemoryUse use) {
            this.use = use;
        }

        void adjust(int moreItems, long moreBytes) {
            long after = bytes.addAndGet(moreBytes);
            long charge = wholeBlocks(after) - wholeBlocks(after - moreBytes);
            if (charge != 0) {
                budget.charge(use, charge);
            }
            count.addAndGet(moreItems);
        }

        void commitRemovals() {
            if (removedCount > 0) {
                adjust(-removedCount, -removedBytes);
                removedCount = 0;
                removedBytes = 0;
            }
        }
    }

    UnsentItems(MemoryBudget budget) {
        this.budget = budget;
    }

    /** Returns the estimated memory of an item. */
    private static int bytesOf(StreamItem item) {
        if (item instanceof StreamItem.OfEntity request) {
            return request.delivery().estimatedBytes();
        } else if (item instanceof StreamItem.Reply reply) {
            return REPLY_BYTES + reply.answer().text().length() + reply.payloadBytes();
        }
        return 0;
    }

    void add(StreamItem item) {
        if (item instanceof StreamItem.FlushMarker marker) {
            flushes.add(marker);
        }
        accountOf(item).adjust(1, bytesOf(item));
    }

    /** Records that an item was sent or dropped. It takes effect with {@link #commitRemovals}, once per batch. */
    void remove(StreamItem item) {
        if (item instanceof StreamItem.FlushMarker marker) {
            flushes.remove(marker);
        }
        Account account = accountOf(item);
        account.removedCount++;
        account.removedBytes += bytesOf(item);
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the send task writes it.
    void commitRemovals() {
        removedRequests += requests.removedCount;
        requests.commitRemovals();
        replies.commitRemovals();
        handOffs.commitRemovals();
    }

    /** Charges the batches that are kept for a resend. Called by the send task. */
    void setInFlightBytes(long bytes) {
        long change = wholeBlocks(bytes) - inFlight.bytes.get();
        if (change != 0) {
            inFlight.adjust(0, change);
        }
    }

    @Override
    public void onThrottled(StreamItem.Request request, int sign) {
        long bytes = (long) sign * bytesOf(request);
        throttledBytesByEntity.merge(
                EntityKey.of(request.delivery()), bytes, (held, more) -> held + more == 0 ? null : held + more);
        throttledBytes.addAndGet(bytes);
        throttledCount.addAndGet(sign);
    }

    Collection<StreamItem.FlushMarker> flushes() {
        return flushes;
    }

    int count() {
        return requests.count.get() + replies.count.get() + handOffs.count.get();
    }

    boolean hasReplies() {
        return replies.count.get() > 0;
    }

    boolean hasThrottledRequests() {
        return throttledCount.get() > 0;
    }

    /** Returns whether a new request fits, given the pauses that the receiver has announced. */
    boolean hasRoomForRequest(RequestDelivery delivery, Pauses pauses) {
        return fitsStream(delivery, pauses)
                || (!throttledBytesByEntity.containsKey(EntityKey.of(delivery))
                        && spareSlots.tryTake(delivery, removedRequests, requests.count.get() - throttledCount.get()));
    }

    private boolean fitsStream(RequestDelivery delivery, Pauses pauses) {
        int throttled = throttledCount.get();
        if (requests.count.get() - throttled >= OutboundStream.MAX_QUEUED) {
            return false;
        }
        int bytes = delivery.estimatedBytes();
        long held = requests.bytes.get();
        if (throttled == 0) {
            return wholeBlocks(held + bytes) == wholeBlocks(held) || fitsBudget(bytes, held);
        }
        if (pauses.allTells() && delivery.replyTo().isOneWay()) {
            return fitsBudget(bytes, held); // All tells share one holder, which leaves room for the asks.
        }
        long ownBytes = delivery.isFromCaller() ? throttledBytesByEntity.getOrDefault(EntityKey.of(delivery), 0L) : 0;
        return fitsBudget(bytes, Math.max(0, held - throttledBytes.get()) + ownBytes);
    }

    /** Returns whether the stream holds less than its share of replies, so that its node may send further asks. */
    boolean hasRoomForMoreReplies() {
        long held = replies.bytes.get();
        return held <= OutboundStream.WINDOW.bytes() || budget.hasRoom(MemoryUse.UNSENT_REPLIES, 0, held);
    }

    /** Returns whether this stream is backed up, and the replies of all streams have taken the whole budget. */
    boolean doRepliesFillBudget() {
        return areRepliesAbove(replyLimitBytes());
    }

    /** Returns whether a reply must be dropped. Its request has been applied, so this is the last resort. */
    boolean mustDropReply() {
        return areRepliesAbove(replyLimitBytes() + replyLimitBytes() / 2);
    }

    private boolean areRepliesAbove(long totalBytes) {
        return replies.bytes.get() > OutboundStream.WINDOW.bytes()
                && budget.usedBytes(MemoryUse.UNSENT_REPLIES) > totalBytes;
    }

    private long replyLimitBytes() {
        return Math.max(MIN_REPLY_LIMIT_BYTES, budget.limitBytes());
    }

    private boolean fitsBudget(int bytes, long heldBytes) {
        return heldBytes + bytes < BLOCK_BYTES
                || budget.hasRoom(MemoryUse.UNSENT_REQUESTS, bytes, wholeBlocks(heldBytes));
    }

    private Account accountOf(StreamItem item) {
        if (item instanceof StreamItem.Request) {
            return requests;
        }
        return item instanceof StreamItem.Reply ? replies : handOffs;
    }

    private static long wholeBlocks(long bytes) {
        return bytes & -BLOCK_BYTES;
    }
}
