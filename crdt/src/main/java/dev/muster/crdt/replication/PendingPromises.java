package dev.muster.crdt.replication;

import dev.muster.crdt.Level;
import dev.muster.crdt.LevelNotReached;
import dev.muster.crdt.NotCaughtUp;
import dev.muster.crdt.RightsNotReceived;
import dev.muster.crdt.replication.ReplicatorActor.Take;
import dev.muster.crdt.replication.ReplicatorActor.UndoTake;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The futures of callers that are waiting for the replicator, indexed by request ID. Not thread safe; only the
 * replicator actor uses it.
 */
public final class PendingPromises {
    private final Map<Long, Promise> promises = new HashMap<>();
    private final Map<Long, Take> takes = new HashMap<>();
    private final Executor callbackExecutor;
    private long lastRequestId;

    /** A caller's future, with the factory for its exception if the request fails. */
    private record Promise(CompletableFuture<Void> future, Function<WaitOutcome, RuntimeException> failureFactory) {}

    public PendingPromises(Executor callbackExecutor) {
        this.callbackExecutor = callbackExecutor;
    }

    public long registerLevelRequest(Level level, CompletableFuture<Void> future) {
        promises.put(
                ++lastRequestId,
                new Promise(future, outcome -> new LevelNotReached(level, outcome.reached(), outcome.needed())));
        return lastRequestId;
    }

    public long registerSessionCatchUp(CompletableFuture<Void> future) {
        promises.put(
                ++lastRequestId,
                new Promise(
                        future,
                        outcome -> new NotCaughtUp(outcome.reached(), outcome.needed(), outcome.isUnsatisfiable())));
        return lastRequestId;
    }

    public long registerTake(Take take) {
        takes.put(++lastRequestId, take);
        return lastRequestId;
    }

    public boolean isEmpty() {
        return promises.isEmpty() && takes.isEmpty();
    }

    public void onTakeFinished(TakeResult result, Consumer<UndoTake> undo) {
        Take take = Objects.requireNonNull(takes.remove(result.requestId()));
        callbackExecutor.execute(() -> completeTake(take, result, undo));
    }

    public void onRequestFinished(WaitOutcome outcome) {
        Promise promise = Objects.requireNonNull(promises.remove(outcome.requestId()));
        callbackExecutor.execute(() -> completePromise(promise, outcome));
    }

    /**
     * Completes a take. If the caller's future has already timed out or been completed, the amount is returned to the
     * counter.
     */
    private static void completeTake(Take take, TakeResult result, Consumer<UndoTake> undo) {
        switch (result.status()) {
            case TAKEN -> {
                if (!take.promise().complete(true)) {
                    undo.accept(new UndoTake(take.key(), take.amount()));
                }
            }
            case INSUFFICIENT_VALUE -> take.promise().complete(false);
            case RIGHTS_NOT_RECEIVED ->
                take.promise()
                        .completeExceptionally(
                                new RightsNotReceived(take.key().field(), result.rights(), take.amount()));
        }
    }

    private static void completePromise(Promise promise, WaitOutcome outcome) {
        if (outcome.reached() >= outcome.needed()) {
            promise.future.complete(null);
        } else {
            promise.future.completeExceptionally(promise.failureFactory.apply(outcome));
        }
    }
}
