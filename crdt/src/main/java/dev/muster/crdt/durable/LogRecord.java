package dev.muster.crdt.durable;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.DeltaFormat;
import dev.muster.crdt.keyspace.StoredFormat;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * One record of the durable log, in the {@link StoredFormat}.
 *
 * @param beginsSnapshot whether this is the first record of a snapshot, which supersedes all earlier records once its
 *     commit is complete
 * @param endsCommit whether this is the last record of its commit
 * @param prefixes the key prefixes that a snapshot covers; empty in incremental commits
 */
record LogRecord(
        boolean beginsSnapshot,
        boolean endsCommit,
        DurableKeyPrefixes prefixes,
        List<Part> parts,
        Extensions extensions) {
    private static final long NO_SENDER = 0;

    /**
     * A portion of the changes to one shard.
     *
     * @param change the new writes to durable keys, with the removed writes as its dead dots
     * @param seen the dots, of any key, that the log writer has observed since its previous commit
     */
    record Part(int shard, Delta change, CausalContext seen) {
        long sizeBytes() {
            return change.sizeBytes() + 2L * Long.BYTES * seen.runCount();
        }
    }

    byte[] encode() {
        FrameWriter writer =
                StoredFormat.newWriter().writeVarint(beginsSnapshot ? 1 : 0).writeVarint(endsCommit ? 1 : 0);
        writer.writeVarint(prefixes.all().size());
        prefixes.all().forEach(writer::writeString);
        writer.writeVarint(parts.size());
        for (Part part : parts) {
            DeltaFormat.write(writer.writeVarint(part.shard), NO_SENDER, part.change);
            DeltaFormat.write(writer, NO_SENDER, part.seen);
        }
        return StoredFormat.finish(writer, extensions);
    }

    static LogRecord decode(byte[] bytes) {
        FrameReader reader = StoredFormat.newReader(bytes);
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

        return new LogRecord(
                beginsSnapshot, endsCommit, new DurableKeyPrefixes(prefixes), parts, StoredFormat.finish(reader));
    }
}
