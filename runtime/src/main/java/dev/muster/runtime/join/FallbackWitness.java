package dev.muster.runtime.join;

import dev.muster.membership.record.ActivityWitness;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.NoStoreAccessException;
import dev.muster.membership.record.Witness;
import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Sends a request for the cluster record through another member as well, if this node's store fails or is slow.
 * Repeating a compare-and-set is harmless.
 *
 * <p>A node that is not a member yet may use a copy of the store, so its record cannot be trusted. If only such a node
 * reaches a store, the request fails with {@link NoStoreAccessException}. Without a lease, this node then gives way
 * instead of waiting for its store, since it can neither serve nor admit the other. Thread safe.
 */
record FallbackWitness(Witness own, RelayedWitness relayed, NodeThreads threads) implements ActivityWitness {
    private static final Duration FALLBACK_DELAY = Duration.ofSeconds(1);

    @Override
    public CompletionStage<ClusterRecord> read() {
        return call(Witness::read);
    }

    @Override
    public CompletionStage<ClusterRecord> replace(ClusterRecord next) {
        return call(witness -> witness.replace(next));
    }

    @Override
    public CompletionStage<Boolean> isEarlierReleaseActive(ClusterRecord record, boolean mayShareLocks) {
        return own instanceof ActivityWitness observer
                ? observer.isEarlierReleaseActive(record, mayShareLocks)
                : CompletableFuture.completedFuture(false);
    }

    @Override
    public CompletionStage<Boolean> hasRecordExpired() {
        return own instanceof ActivityWitness observer
                ? observer.hasRecordExpired()
                : CompletableFuture.completedFuture(false);
    }

    private CompletionStage<ClusterRecord> call(Function<Witness, CompletionStage<ClusterRecord>> request) {
        CompletableFuture<ClusterRecord> direct = request.apply(own).toCompletableFuture();
        CompletableFuture<ClusterRecord> result = threads.orTimeout(direct.copy(), FALLBACK_DELAY)
                .exceptionallyCompose(failure -> request.apply(relayed))
                .exceptionallyCompose(failure -> relayed.doesOutsiderReachStore()
                        .thenCompose(isAlone ->
                                isAlone ? CompletableFuture.failedFuture(new NoStoreAccessException()) : direct));
        CompletableFuture<Void> unused = direct.thenAccept(result::complete);
        return result;
    }
}
