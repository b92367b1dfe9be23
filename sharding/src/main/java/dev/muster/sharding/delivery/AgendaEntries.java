package dev.muster.sharding.delivery;

import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.request.WireFields;
import java.util.List;

/** An entry in the journal: when entities of a shard are to come into memory, in place of what was said before. */
public record AgendaEntries(String entityType, List<Entry> entries) implements Envelope {
    private static final int MOST = 10_000_000;
    private static final int LEAST_BYTES = 2;

    /**
     * One of them.
     *
     * @param wakeMillis {@link Agenda#NEVER} if it need not come
     */
    public record Entry(String entityId, long wakeMillis) {}

    public AgendaEntries {
        entries = List.copyOf(entries);
    }

    public void write(FrameWriter out) {
        out.string(entityType).varint(entries.size());
        entries.forEach(entry -> out.string(entry.entityId()).zigzag(entry.wakeMillis()));
    }

    public static AgendaEntries read(FrameReader in) {
        String entityType = WireFields.name(in);
        List<Entry> entries = WireFields.list(in, MOST, LEAST_BYTES, at -> new Entry(WireFields.name(at), at.zigzag()));
        return new AgendaEntries(entityType, entries);
    }
}
