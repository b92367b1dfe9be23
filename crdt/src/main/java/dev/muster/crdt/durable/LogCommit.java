package dev.muster.crdt.durable;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.ShardDifference;
import dev.muster.crdt.causal.Write;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A group of log records that take effect atomically: either a snapshot of the durable keys, or the changes since the
 * previous commit.
 */
@Pure
public final class LogCommit {
    /**
     * A record is closed once a part takes it past this size, and a part once a write does. This keeps every record
     * below 512 KiB.
     */
    private static final int TARGET_RECORD_BYTES = 64 << 10;

    private static final int MAX_RUNS_PER_PART = 2048;
    /** The approximate space that a store needs for a record in addition to its content. */
    private static final int ROW_OVERHEAD_BYTES = 128;

    private final DurableKeyPrefixes snapshotPrefixes;
    private final Extensions extensions;
    private final List<List<LogRecord.Part>> records = new ArrayList<>();
    private final SortedMap<Integer, CausalContext> contexts = new TreeMap<>();
    private long bytes = ROW_OVERHEAD_BYTES;
    private long lastRecordBytes;

    /** Creates a snapshot of the keys with these prefixes, or an incremental commit if there are no prefixes. */
    LogCommit(DurableKeyPrefixes snapshotPrefixes, Extensions extensions) {
        this.extensions = extensions;
        this.snapshotPrefixes = snapshotPrefixes;
        records.add(new ArrayList<>());
    }

    void addShardChanges(
            int shard, ShardDifference difference, CausalContext storedContext, CausalContext currentContext) {
        contexts.put(shard, currentContext);
        List<Write> added = difference.added();
        CausalContext removed = difference.removed();
        CausalContext seen = currentContext.subtract(storedContext);
        int from = 0;
        while (from < added.size() || !removed.isEmpty() || !seen.isEmpty()) {
            int to = findPartEnd(added, from);
            Delta change = new Delta(added.subList(from, to), List.of(), removed.head(MAX_RUNS_PER_PART));
            LogRecord.Part part = new LogRecord.Part(shard, change, seen.head(MAX_RUNS_PER_PART));
            appendPart(part);
            from = to;
            removed = removed.subtract(change.dead());
            seen = seen.subtract(part.seen());
        }
    }

    private static int findPartEnd(List<Write> writes, int from) {
        int to = from;
        for (long room = TARGET_RECORD_BYTES; room > 0 && to < writes.size(); to++) {
            room -= new Delta(List.of(writes.get(to)), List.of(), CausalContext.EMPTY).sizeBytes();
        }
        return to;
    }

    private void appendPart(LogRecord.Part part) {
        if (lastRecordBytes >= TARGET_RECORD_BYTES) {
            records.add(new ArrayList<>());
            lastRecordBytes = 0;
        }
        records.get(records.size() - 1).add(part);
        long size = part.sizeBytes();
        lastRecordBytes += size;
        bytes += size;
    }

    /** Returns whether this is a snapshot, in which case all earlier records can be deleted once it is stored. */
    public boolean isSnapshot() {
        return !snapshotPrefixes.isEmpty();
    }

    public int recordCount() {
        return records.size();
    }

    /** Encodes the record at this zero-based index. Can be called from any thread. */
    public byte[] encodeRecord(int index) {
        return new LogRecord(
                        isSnapshot() && index == 0,
                        index == recordCount() - 1,
                        snapshotPrefixes,
                        records.get(index),
                        index == 0 ? extensions : Extensions.NONE)
                .encode();
    }

    /** Returns, for each shard, the dots whose effect on durable keys is in the log once this commit is stored. */
    public SortedMap<Integer, CausalContext> contexts() {
        return Collections.unmodifiableSortedMap(contexts);
    }

    DurableKeyPrefixes snapshotPrefixes() {
        return snapshotPrefixes;
    }

    long sizeBytes() {
        return bytes;
    }
}
