package dev.muster.entities.delivery;

import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import java.util.List;

/**
 * A journal event or snapshot of a shard's wake-up schedule. Each entry replaces any earlier wake-up time of its
 * entity.
 *
 * @param skipped the extensions of a newer release
 */
public record WakeupEntries(String entityType, List<Entry> entries, Extensions skipped) implements Envelope {
    private static final int MAX_ENTRIES = 10_000_000;
    private static final int MIN_ENTRY_BYTES = 2;

    /**
     * The wake-up time of one entity.
     *
     * @param wakeupMillis the time in epoch milliseconds, or {@link WakeupSchedule#NEVER} to remove the entity from the
     *     schedule
     */
    public record Entry(String entityId, long wakeupMillis) {}

    public WakeupEntries {
        entries = List.copyOf(entries);
    }

    public WakeupEntries(String entityType, List<Entry> entries) {
        this(entityType, entries, Extensions.NONE);
    }

    public void write(FrameWriter out) {
        out.writeString(entityType).writeVarint(entries.size());
        entries.forEach(entry -> out.writeString(entry.entityId()).writeZigzag(entry.wakeupMillis()));
        skipped.write(out);
    }

    public static WakeupEntries read(FrameReader in) {
        String entityType = WireFields.readName(in);
        List<Entry> entries = WireFields.readList(
                in,
                MAX_ENTRIES,
                MIN_ENTRY_BYTES,
                reader -> new Entry(WireFields.readName(reader), reader.readZigzag()));
        return new WakeupEntries(entityType, entries, in.version() == 1 ? Extensions.NONE : Extensions.read(in, 0));
    }
}
