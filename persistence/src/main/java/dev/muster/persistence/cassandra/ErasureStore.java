package dev.muster.persistence.cassandra;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The storage operations that erasure needs in addition to those on event partitions and the event index. */
interface ErasureStore {
    /** An attempt in the {@link ErasureList}, and the second under which it is listed. */
    record Job(long second, ErasureAttempt attempt) {}

    /** Stores a job, and records in the event index that its second has entries of {@link ErasureList#TYPE}. */
    CompletableFuture<?> add(Job job);

    /** Removes a job for good; adding it again has no effect. */
    CompletableFuture<?> remove(Job job);

    CompletableFuture<List<Job>> readJobs(long second, int limit);

    /** Returns the jobs of one second that erase one generation. */
    CompletableFuture<List<Job>> readJobs(long second, String persistenceId, long endSequenceNr);

    /** Deletes the snapshots with numbers below a generation's end, including any that are saved later. */
    CompletableFuture<?> deleteSnapshotsBelow(String snapshotId, long endSequenceNr);
}
