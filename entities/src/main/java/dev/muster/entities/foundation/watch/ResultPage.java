package dev.muster.entities.foundation.watch;

import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.wire.Pure;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Update.GapReason;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects consecutive entries for one {@link PollResult}, up to its limits. Not thread safe. */
@Pure
public final class ResultPage {
    private final long requestedAfter;
    private final long head;
    private final List<PollResult.Entry> entries = new ArrayList<>();
    private long after;
    private long upTo;
    private int bytes;

    public ResultPage(long after, long head) {
        this.requestedAfter = after;
        this.after = after;
        this.upTo = after;
        this.head = head;
    }

    /** Returns the sequence number after which to read. */
    public long after() {
        return requestedAfter;
    }

    /** Returns the last sequence number to read. */
    public long head() {
        return head;
    }

    /**
     * Adds the next entry. Entries may be missing only before the first.
     *
     * @param value null for a journal entry that is not an event
     * @return whether the page takes further entries
     */
    public boolean add(long sequenceNr, @Nullable EncodedValue value, RequestContext context) {
        int size = value == null ? 0 : value.name().length() + value.cbor().size() + ContextText.estimateBytes(context);
        if (upTo == after) {
            after = sequenceNr - 1;
        } else if (sequenceNr != upTo + 1 || isFull() || bytes + size > PollResult.MAX_BYTES) {
            return false;
        }
        upTo = sequenceNr;
        if (value != null) {
            entries.add(new PollResult.Entry(sequenceNr, value, context));
            bytes += size;
        }
        return !isFull();
    }

    private boolean isFull() {
        return upTo - after >= PollResult.MAX_ENTRIES || bytes >= PollResult.MAX_BYTES;
    }

    /** Returns the last sequence number that is missing before the entries, or {@link #after()} if none is. */
    public long gapEnd() {
        return upTo == after ? head : after;
    }

    public PollResult toResult(long epoch, @Nullable GapReason gap) {
        return new PollResult(epoch, gapEnd(), Math.max(upTo, gapEnd()), head, gap, entries);
    }
}
