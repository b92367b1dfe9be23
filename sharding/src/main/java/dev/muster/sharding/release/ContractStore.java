package dev.muster.sharding.release;

import java.util.concurrent.CompletionStage;

/** Where the contract is kept. Thread safe. */
interface ContractStore {
    /** A contract as it was read. */
    record StoredContract(long revision, ReleaseContract contract) {}

    /** Reads it; from then on only whoever has read it last can replace it. */
    CompletionStage<StoredContract> read();

    /** Replaces what was read; fails if somebody else has read or replaced it meanwhile. */
    CompletionStage<?> replace(StoredContract previous, ReleaseContract next);
}
