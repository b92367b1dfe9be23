package dev.muster.entities.journal;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;

/** The message with which an actor continues on its own thread after a store operation has completed. */
public record Continuation(Runnable step) implements NoSerializationVerificationNeeded, DeadLetterSuppression {
    /** Sends the actor a continuation that calls one of the two consumers. */
    @SuppressWarnings("FutureReturnValueIgnored") // The outcome is sent to the actor.
    public static <T> void sendWhenComplete(
            ActorRef actor, CompletableFuture<T> operation, Consumer<T> onSuccess, Consumer<Throwable> onFailure) {
        operation.whenComplete((result, failure) -> actor.tell(
                new Continuation(() -> {
                    if (failure == null) {
                        onSuccess.accept(result);
                    } else {
                        onFailure.accept(
                                failure instanceof CompletionException && failure.getCause() != null
                                        ? failure.getCause()
                                        : failure);
                    }
                }),
                ActorRef.noSender()));
    }
}
