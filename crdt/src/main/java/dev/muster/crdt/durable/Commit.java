package dev.muster.crdt.durable;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Difference;
import dev.muster.crdt.causal.Write;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Records that count together or not at all: a snapshot of the durable keys, or what has changed since the last commit. */
@Pure
public final class Commit {
    /** A record ends with the part that takes it beyond this, and a part with such a write. So each stays below 512 KiB. */
    private static final int RECORD_BYTES = 64 << 10;

    private static final int MOST_RUNS = 2048;
    /** About what a store needs for a record beside its content. */
    private static final int ROW_BYTES = 128;

    private final Prefixes snapshotOf;
    private final List<List<LogRecord.Part>> records = new ArrayList<>();
    private final SortedMap<Integer, CausalContext> contexts = new TreeMap<>();
    private long bytes = ROW_BYTES;
    private long lastRecordBytes;

    /** Without prefixes it is no snapshot. */
    Commit(Prefixes snapshotOf) {
        this.snapshotOf = snapshotOf;
        records.add(new ArrayList<>());
    }

    void add(int shard, Difference difference, CausalContext before, CausalContext now) {
        contexts.put(shard, now);
        List<Write> added = difference.added();
        CausalContext removed = difference.removed();
        CausalContext seen = now.subtract(before);
        int from = 0;
        while (from < added.size() || !removed.isEmpty() || !seen.isEmpty()) {
            int to = endOfPart(added, from);
            Delta change = new Delta(added.subList(from, to), List.of(), removed.head(MOST_RUNS));
            LogRecord.Part part = new LogRecord.Part(shard, change, seen.head(MOST_RUNS));
            append(part);
            from = to;
            removed = removed.subtract(change.dead());
            seen = seen.subtract(part.seen());
        }
    }

    private static int endOfPart(List<Write> writes, int from) {
        int to = from;
        for (long room = RECORD_BYTES; room > 0 && to < writes.size(); to++) {
            room -= new Delta(List.of(writes.get(to)), List.of(), CausalContext.EMPTY).sizeBytes();
        }
        return to;
    }

    private void append(LogRecord.Part part) {
        if (lastRecordBytes >= RECORD_BYTES) {
            records.add(new ArrayList<>());
            lastRecordBytes = 0;
        }
        records.get(records.size() - 1).add(part);
        long size = part.sizeBytes();
        lastRecordBytes += size;
        bytes += size;
    }

    /** Whether the records before it may go once it is stored. */
    public boolean isSnapshot() {
        return !snapshotOf.isEmpty();
    }

    /** How many records it has. */
    public int size() {
        return records.size();
    }

    /** The bytes of one of them, from 0; for any thread. */
    public byte[] record(int number) {
        return new LogRecord(isSnapshot() && number == 0, number == size() - 1, snapshotOf, records.get(number))
                .encoded();
    }

    /** By shard: the dots whose effect on durable keys is stored with it. */
    public SortedMap<Integer, CausalContext> contexts() {
        return Collections.unmodifiableSortedMap(contexts);
    }

    Prefixes snapshotOf() {
        return snapshotOf;
    }

    long sizeBytes() {
        return bytes;
    }
}
