package dev.muster.crdt.durable;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.DeltaFormat;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * One record of the log, in the stored format 1.
 *
 * @param beginsSnapshot whether nothing before it counts, once its commit is whole
 * @param endsCommit whether its commit is whole with it
 * @param prefixes of the keys that a snapshot has; none in the changes that follow it
 */
record LogRecord(boolean beginsSnapshot, boolean endsCommit, DurableKeyPrefixes prefixes, List<Part> parts) {
    private static final int VERSION = 1;
    private static final long NO_SENDER = 0;

    /**
     * Some of what has changed in a shard.
     *
     * @param change the durable writes that have come, and as dead those that have gone
     * @param seen dots that the writer has seen since, of any key
     */
    record Part(int shard, Delta change, CausalContext seen) {
        long sizeBytes() {
            return change.sizeBytes() + 2L * Long.BYTES * seen.runCount();
        }
    }

    byte[] encode() {
        FrameWriter writer =
                new FrameWriter(VERSION).writeVarint(beginsSnapshot ? 1 : 0).writeVarint(endsCommit ? 1 : 0);
        writer.writeVarint(prefixes.all().size());
        prefixes.all().forEach(writer::writeString);
        writer.writeVarint(parts.size());
        for (Part part : parts) {
            DeltaFormat.write(writer.writeVarint(part.shard), NO_SENDER, part.change);
            DeltaFormat.write(writer, NO_SENDER, part.seen);
        }
        return writer.toBytes();
    }

    static LogRecord decode(byte[] bytes) {
        FrameReader reader = new FrameReader(bytes, VERSION);
        boolean beginsSnapshot = reader.readVarintAtMost(1) == 1;
        boolean endsCommit = reader.readVarintAtMost(1) == 1;
        SortedSet<String> prefixes = new TreeSet<>();
        for (int remaining = reader.readCount(bytes.length, 1); remaining > 0; remaining--) {
            prefixes.add(reader.readString(DurableKeyPrefixes.MAX_PREFIX_BYTES));
        }
        List<Part> parts = new ArrayList<>();
        for (int remaining = reader.readCount(bytes.length, 1); remaining > 0; remaining--) {
            parts.add(new Part(
                    (int) reader.readVarintAtMost(Key.SHARDS - 1),
                    DeltaFormat.read(reader, NO_SENDER),
                    DeltaFormat.readContext(reader, NO_SENDER)));
        }
        reader.expectEnd();
        return new LogRecord(beginsSnapshot, endsCommit, new DurableKeyPrefixes(prefixes), parts);
    }
}
