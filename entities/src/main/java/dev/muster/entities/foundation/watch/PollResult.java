package dev.muster.entities.foundation.watch;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Update.GapReason;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The reply to a poll. It contains every entry in the range from {@code after}, exclusive, to {@code upTo}, inclusive.
 * The reply to a watched query has the reply's hash as {@code upTo}, and the reply as its only entry if it has changed.
 *
 * @param head the highest sequence number so far, which is above {@code upTo} if more entries are waiting
 * @param gap why the range does not start at the position of the poll; null if it does
 */
public record PollResult(
        long epoch,
        long after,
        long upTo,
        long head,
        @Nullable GapReason gap,
        List<Entry> entries) {
    /** A result stays within these limits, unless it has only one entry. */
    static final int MAX_ENTRIES = 1000;

    public static final int MAX_BYTES = 128 << 10;

    private static final int VERSION = 2;

    /** The tag of the extension that holds the request context of an entry. */
    private static final int CONTEXT = 1;

    /** The reasons in the order of their codes, which start at 1 and must never change. */
    private static final List<GapReason> GAP_CODES = List.of(
            GapReason.OWNER_CHANGED,
            GapReason.FELL_BEHIND,
            GapReason.DELETED,
            GapReason.ERASED,
            GapReason.UNKNOWN_POSITION);

    /** An event, a message or a reply. */
    public record Entry(long sequenceNr, EncodedValue value, RequestContext context) {
        public Entry(long sequenceNr, EncodedValue value) {
            this(sequenceNr, value, RequestContext.empty());
        }
    }

    /** Returns the result for a query. {@code reply} is null if the polling node has it already. */
    public static PollResult ofQuery(long hash, @Nullable Cbor reply) {
        return new PollResult(
                0, 0, hash, 0, null, reply == null ? List.of() : List.of(new Entry(0, new EncodedValue("", reply))));
    }

    /** Returns a result that leaves the polling node where it is. */
    public static PollResult unchanged(WatchKey poll) {
        return new PollResult(poll.epoch(), poll.position(), poll.position(), poll.position(), null, List.of());
    }

    public EncodedReply toReply() {
        FrameWriter out = new FrameWriter(VERSION)
                .writeFixed64(epoch)
                .writeZigzag(after)
                .writeZigzag(upTo)
                .writeZigzag(head);
        out.writeVarint(gap == null ? 0 : GAP_CODES.indexOf(gap) + 1).writeVarint(entries.size());
        for (Entry entry : entries) {
            WireFields.write(entry.value(), out.writeVarint(entry.sequenceNr()));
            WireFields.withContext(Extensions.NONE, CONTEXT, entry.context()).write(out);
        }
        return EncodedReply.success(new Cbor(out.toBytes()));
    }

    /**
     * Decodes a result.
     *
     * @throws MalformedFrameException if the bytes are not one
     */
    public static PollResult decode(Cbor frame) {
        FrameReader in = new FrameReader(frame.bytes(), VERSION);
        long epoch = in.readFixed64();
        long after = in.readZigzag();
        long upTo = in.readZigzag();
        long head = in.readZigzag();
        int gapCode = (int) in.readVarintAtMost(GAP_CODES.size());
        List<Entry> entries = in.readList(
                MAX_ENTRIES,
                3,
                entry -> new Entry(
                        entry.readVarint(),
                        WireFields.readEncoded(entry),
                        WireFields.contextIn(Extensions.read(entry, CONTEXT), CONTEXT)));
        return new PollResult(epoch, after, upTo, head, gapCode == 0 ? null : GAP_CODES.get(gapCode - 1), entries);
    }
}
