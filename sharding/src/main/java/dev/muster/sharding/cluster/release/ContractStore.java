package dev.muster.sharding.cluster.release;

import java.util.concurrent.CompletionStage;

/** Reads and replaces the release contract with optimistic concurrency control. Thread safe. */
interface ContractStore {
    /** A contract and the revision at which it was read. */
    record StoredContract(long revision, ReleaseContract contract) {}

    /** Reads the contract and takes its write fence, so that only the most recent reader can replace it. */
    CompletionStage<StoredContract> read();

    /**
     * Replaces the contract. The result fails if another node has read or replaced it since {@code previous} was read.
     */
    CompletionStage<?> replace(StoredContract previous, ReleaseContract next);
}
