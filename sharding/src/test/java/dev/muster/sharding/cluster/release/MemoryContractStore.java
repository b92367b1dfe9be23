package dev.muster.sharding.cluster.release;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

final class MemoryContractStore implements ContractStore {
    ReleaseContract current = ReleaseContract.EMPTY;

    @Override
    public CompletionStage<StoredContract> read() {
        return CompletableFuture.completedFuture(new StoredContract(0, current));
    }

    @Override
    public CompletionStage<?> replace(StoredContract previous, ReleaseContract next) {
        current = ReleaseContract.parse(next.toText());
        return CompletableFuture.completedFuture(current);
    }
}
