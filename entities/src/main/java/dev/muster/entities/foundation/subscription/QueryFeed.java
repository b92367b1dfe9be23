package dev.muster.entities.foundation.subscription;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.watch.LiveMemory;
import dev.muster.entities.foundation.watch.PollResult;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.sharding.NotOwner;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The shared feed of a watched query. It keeps only the newest reply, which is all that a slow subscriber gets. */
final class QueryFeed<R> extends SharedFeed<R> {
    private final Function<Cbor, R> decoder;

    /** The hash of the newest encoded reply. */
    private long hash = WatchKey.NO_POSITION;

    private volatile @Nullable R reply;

    /**
     * The hash that {@link #reply} had first. An equal reply may have another encoding, as a set in another order has.
     */
    private long replyId = WatchKey.NO_POSITION;

    QueryFeed(PollTarget target, Subscriptions.Source source, Function<Cbor, R> decoder) {
        super(target, source);
        this.decoder = decoder;
    }

    @Override
    WatchKey nextPoll(long feedId, boolean isImmediate) {
        return new WatchKey(feedId, 0, hash, isImmediate);
    }

    /** The first reply must reflect every write that was acknowledged before the subscriber arrived. */
    @Override
    boolean canJoinPollInFlight(Cursor cursor) {
        return false;
    }

    @Override
    Runnable prepare(WatchKey poll, PollResult result) {
        if (result.entries().isEmpty()) {
            return () -> {};
        }
        Cbor encoded = result.entries().get(0).value().cbor();
        if (reply == null && !hasRoomForFirstReply(encoded.size())) {
            return () -> fail(registry().refuseWithoutRoom(entity()));
        }
        R decoded;
        try {
            decoded = decoder.apply(encoded);
        } catch (NotOwner partial) { // No further poll from this node could succeed, but one from another release can.
            return () -> fail(partial);
        }
        boolean isChanged = !decoded.equals(reply);
        return () -> {
            hash = result.upTo();
            // An equal reply is not signaled, but a new subscriber must get it, because it can still differ.
            reply = decoded;
            bufferMemory().resize(encoded.size());
            if (isChanged) {
                replyId = hash;
            }
        };
    }

    /**
     * The size of a watch is unknown until its first reply, so that is the last moment to refuse it. A reply that is
     * larger than all other live updates together passes, as it would if it were alone.
     */
    private boolean hasRoomForFirstReply(long bytes) {
        MemoryBudget budget = registry().budget();
        return bytes <= LiveMemory.HOLDER_FLOOR_BYTES
                || bytes >= budget.usedBytes(MemoryUse.LIVE_UPDATES)
                || LiveMemory.hasRoom(budget, bytes, 0);
    }

    @Override
    void onReady(Cursor cursor, PollResult result) {}

    @Override
    @Nullable
    R next(FeedSubscription<R> subscription) {
        Cursor cursor = subscription.cursor();
        if (cursor.position == replyId) {
            return null;
        }
        cursor.position = replyId;
        return reply;
    }
}
