package dev.muster.crdt.durable;

import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The storage for a cluster's durable keys: a single append-only log that all members share. A node makes one call at a
 * time, so every returned stage must eventually complete.
 */
public interface DurableLog {
    /** Acquires the log's fence, so that previous writers can no longer append, and returns all records in order. */
    CompletionStage<List<byte[]>> open();

    /**
     * Appends a record. The stage fails if another node has opened the log since this one did. After a failure, the
     * record may or may not be in the log.
     */
    CompletionStage<Void> append(byte[] record);

    /** Deletes all records except the given number of most recent ones. */
    CompletionStage<Void> keepLast(int records);
}
