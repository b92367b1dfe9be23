package dev.muster.runtime.shutdown;

import dev.muster.membership.swim.SwimExtension;
import dev.muster.persistence.health.StoreFault;
import dev.muster.runtime.StartFailure;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.cluster.Cluster;

/**
 * Stops a node whose store has lost acknowledged writes. Its entities and its view of the cluster are ahead of the
 * store, and the store rejects every request, so a hand-off could not finish. The node downs itself instead. Thread
 * safe.
 */
public final class LostWritesGuard {
    private final CompletableFuture<String> reason = new CompletableFuture<>();

    /** Stops the actor system when {@code writesLost} completes. */
    public void watch(ClassicActorSystemProvider system, CompletionStage<StoreFault> writesLost) {
        CompletionStage<Void> unused = writesLost.thenAccept(fault -> {
            reason.complete(fault.sentence());
            SwimExtension.stopNode(Cluster.get(system));
        });
    }

    /** Returns the cause and the remedy if writes were lost. */
    public Optional<String> reason() {
        return reason.isDone() ? Optional.of(reason.join()) : Optional.empty();
    }

    /** Returns a future that completes like a step of the start, or fails as soon as writes are lost. */
    public <T> CompletableFuture<T> guard(CompletionStage<T> step) {
        return step.toCompletableFuture()
                .applyToEither(
                        reason.<T>thenApply(sentence -> {
                            throw new StartFailure(sentence);
                        }),
                        result -> result);
    }
}
