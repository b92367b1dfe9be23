package dev.muster.membership.threads;

import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.CoordinatedShutdown;

/** Reports how far the shutdown of an actor system has come. */
public final class ShutdownProgress {
    private ShutdownProgress() {}

    /** Returns a future that completes with the reason for the coordinated shutdown as soon as that has begun. */
    public static CompletableFuture<CoordinatedShutdown.Reason> whenBegun(ClassicActorSystemProvider system) {
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
        CompletableFuture<CoordinatedShutdown.Reason> reason = new CompletableFuture<>();
        shutdown.addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "muster-shutdown-reason", () -> {
            shutdown.getShutdownReason().ifPresent(reason::complete);
            return CompletableFuture.completedFuture(Done.done());
        });
        // The shutdown may already have begun, in which case the task never runs.
        shutdown.getShutdownReason().ifPresent(reason::complete);
        return reason;
    }

    /**
     * Returns a future that completes when the node has stopped for good. A blocked handler can keep the actor system
     * from ever terminating, so the end of the coordinated shutdown counts too, because each of its phases has a timeout.
     */
    public static CompletableFuture<Done> whenStopped(ClassicActorSystemProvider system) {
        return whenBegun(system)
                .thenCompose(CoordinatedShutdown.get(system)::runAll) // Returns the result of the running shutdown.
                .exceptionally(failure -> Done.done())
                .applyToEither(
                        system.classicSystem().getWhenTerminated().thenApply(terminated -> Done.done()), done -> done);
    }
}
