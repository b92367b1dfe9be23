package dev.muster.entities.foundation.watch;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.wire.Pure;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Update.GapReason;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * The latest entries of a feed, in the memory of the entity that owns it. For a topic this is all that exists. For the
 * events of an entity it saves reading the store for followers that keep up. A log that is charged to the budget
 * drops its oldest entries early if there is no room for them. Not thread safe.
 */
@Pure
public final class UpdateLog {
    private static final long MAX_AGE_MILLIS = 60_000;
    private static final int ENTRY_OVERHEAD_BYTES = 96;

    private final int maxEntries;
    private final int maxBytes;
    private final Deque<Entry> entries = new ArrayDeque<>();
    private long epoch;
    private long head;
    private long bytes;
    private @Nullable LiveMemory memory;
    private boolean isFollowed;

    /** An entity that is a topic. Its log takes the place of a state, so other entities need no field for one. */
    public interface Owner {
        /** Is called once, before the subclass's own fields are initialized. */
        UpdateLog newLog();
    }

    private record Entry(long sequenceNr, @Nullable EncodedValue value, RequestContext context, long addedMillis) {
        int size() {
            return value == null ? 0 : value.cbor().size() + ContextText.estimateBytes(context);
        }
    }

    private UpdateLog(long head, int maxEntries, int maxBytes) {
        this.head = head;
        this.maxEntries = maxEntries;
        this.maxBytes = maxBytes;
    }

    public static UpdateLog forTopic() {
        return new UpdateLog(0, 10_000, 4 << 20);
    }

    /** Returns an empty log that continues a journal after its highest sequence number, in the store's epoch. */
    public static UpdateLog forEvents(long epoch, long head) {
        UpdateLog log = new UpdateLog(head, 1000, 256 << 10);
        log.epoch = epoch;
        return log;
    }

    /** Gives a topic's log its epoch, unless it has one. */
    public void initEpoch(long random) {
        epoch = epoch == 0 ? random | 1 : epoch;
    }

    /** Charges the entries to a budget from now on, until {@link #release}. */
    public void chargeTo(MemoryBudget budget) {
        if (memory == null) {
            memory = new LiveMemory(budget);
            memory.resize(estimatedBytes());
        }
    }

    public void release() {
        if (memory != null) {
            memory.resize(0);
            memory = null;
        }
    }

    /**
     * Sets whether nodes poll this log. If so, a new entry is kept even without room until the next {@link #trim}, so
     * that the parked polls get it.
     */
    public void setFollowed(boolean isFollowed) {
        this.isFollowed = isFollowed;
    }

    public long head() {
        return head;
    }

    /**
     * Appends an entry with the next sequence number. {@code value} is null for a journal entry that is not an event.
     */
    public void append(@Nullable EncodedValue value, long nowMillis) {
        append(value, RequestContext.empty(), nowMillis);
    }

    /** Appends an event with its stored context. */
    public void append(@Nullable EncodedValue value, RequestContext context, long nowMillis) {
        Entry entry = new Entry(++head, value, context, nowMillis);
        entries.add(entry);
        bytes += entry.size();
        trim(nowMillis, isFollowed ? 1 : 0);
    }

    /** Drops the oldest entries that exceed the limits, or for which the budget has no room. */
    public void trim(long nowMillis) {
        trim(nowMillis, 0);
    }

    private void trim(long nowMillis, int keptWithoutRoom) {
        long room = memory == null ? Long.MAX_VALUE : isFollowed ? memory.cacheLimit() : memory.idleCacheLimit();
        while (!entries.isEmpty()
                && (entries.size() > maxEntries
                        || bytes > maxBytes
                        || (estimatedBytes() > room && entries.size() > keptWithoutRoom)
                        || nowMillis - entries.getFirst().addedMillis() > MAX_AGE_MILLIS)) {
            bytes -= entries.removeFirst().size();
        }
        if (memory != null) {
            memory.resize(estimatedBytes());
        }
    }

    private long estimatedBytes() {
        return bytes + (long) entries.size() * ENTRY_OVERHEAD_BYTES;
    }

    /** Returns whether a poll has seen everything, so that it may wait. */
    public boolean isAtHead(WatchKey poll) {
        return poll.epoch() == epoch && poll.position() == head;
    }

    /** Returns what follows the position of a poll, or null if that has to be read from the journal. */
    public @Nullable PollResult read(WatchKey poll) {
        boolean isTopic = epoch % 2 != 0;
        long position = poll.position();
        long floor = head - entries.size();
        if (position == WatchKey.NO_POSITION) {
            return readAfter(head, null);
        }
        if (isTopic && poll.epoch() == 0 && position == 0) {
            return readAfter(floor, null);
        }
        if (isTopic && poll.epoch() != 0 && poll.epoch() != epoch) {
            return readAfter(floor, GapReason.OWNER_CHANGED);
        }
        if (poll.epoch() != epoch || position > head || position < 0) {
            return readAfter(head, GapReason.UNKNOWN_POSITION);
        }
        if (position >= floor) {
            return readAfter(position, null);
        }
        return isTopic ? readAfter(floor, GapReason.FELL_BEHIND) : null;
    }

    private PollResult readAfter(long position, @Nullable GapReason gap) {
        Deque<Entry> newer = new ArrayDeque<>();
        Iterator<Entry> newestFirst = entries.descendingIterator();
        for (long count = head - position; count > 0; count--) {
            newer.addFirst(newestFirst.next());
        }
        ResultPage page = new ResultPage(position, head);
        for (Entry entry : newer) {
            if (!page.add(entry.sequenceNr(), entry.value(), entry.context())) {
                break;
            }
        }
        return page.toResult(epoch, gap);
    }
}
