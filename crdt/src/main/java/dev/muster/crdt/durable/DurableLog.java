package dev.muster.crdt.durable;

import java.util.List;
import java.util.concurrent.CompletionStage;

/** Where a cluster keeps its durable keys: one log that all members share. A node makes one call at a time, and each must end. */
public interface DurableLog {
    /** Takes the fence of the log, so that whoever opened it before can write no more, and gives its records in order. */
    CompletionStage<List<byte[]>> open();

    /** Adds a record; fails if another has opened the log since. After a failure the record may be there or not. */
    CompletionStage<Void> append(byte[] record);

    /** Deletes all records but so many of the last. */
    CompletionStage<Void> keepLast(int records);
}
