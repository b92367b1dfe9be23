package dev.muster.runtime.shutdown;

import dev.muster.membership.downing.Decision;
import dev.muster.membership.threads.ShutdownProgress;
import dev.muster.runtime.admin.NodeDrain;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Exits the JVM when a node that was started with {@code startOrExit} stops unexpectedly or is drained, even if other
 * threads are still running.
 */
public final class ProcessTerminator {
    /** Differs from the exit codes for a failed start (2) and for running out of memory (3). */
    public static final int EXIT_CODE_STOPPED = 4;

    /** A drain is not a failure, so a supervisor that restarts only on failure leaves the node stopped. */
    private static final int EXIT_CODE_DRAINED = 0;

    /** A downed node hands nothing off, so it needs less time to stop than one that leaves. */
    private static final Duration DOWNED_TIMEOUT = Duration.ofSeconds(24);

    private ProcessTerminator() {}

    /**
     * Starts a thread that waits for the actor system to shut down, and then exits the JVM unless the application or a
     * JVM shutdown caused that.
     *
     * @param decisions supplies the node's downing decisions; called after the actor system has stopped
     * @param lostWrites reports whether the node stopped because its store lost writes
     * @param isCloseRequested whether the application has closed the node
     */
    public static void exitWhenNodeStops(
            ActorSystem<?> system,
            Supplier<List<Decision>> decisions,
            LostWritesGuard lostWrites,
            BooleanSupplier isCloseRequested) {
        CompletableFuture<CoordinatedShutdown.Reason> shutdownReason = ShutdownProgress.whenBegun(system);
        NodeDrain drain = NodeDrain.of(system);
        Runnable exitTask = () -> {
            CoordinatedShutdown.Reason reason = shutdownReason.join();
            if (drain.isRequested() && lostWrites.reason().isEmpty()) {
                drain.awaitClosed();
                System.err.println("muster: this node was drained by an operator");
                System.exit(EXIT_CODE_DRAINED);
            } else if (!isCloseRequested.getAsBoolean() && !reason.equals(CoordinatedShutdown.jvmExitReason())) {
                Duration timeout = reason.equals(CoordinatedShutdown.clusterDowningReason())
                        ? DOWNED_TIMEOUT
                        : NodeShutdown.closeTimeout(system);
                NodeShutdown.awaitTermination(system, timeout.toNanos());
                String cause = reason.equals(CoordinatedShutdown.clusterDowningReason())
                        ? describeDowning(decisions.get())
                        : "the actor system terminated unexpectedly";
                System.err.println("muster: " + lostWrites.reason().orElse(cause + "; start the process again"));
                System.exit(EXIT_CODE_STOPPED);
            }
        };
        // Not a daemon thread, or the JVM might exit before the exit code is set.
        new Thread(exitTask, "muster-process-end").start();
    }

    /**
     * Returns the reason for exit code 4. A node that downed itself has no evidence that the rest of the cluster
     * survived, so it gets a different message.
     */
    static String describeDowning(List<Decision> decisions) {
        boolean hasDownedItself = decisions.stream()
                .anyMatch(decision -> decision.isOwnEnd() && decision.ground() != Decision.Ground.REMOVED);
        return hasDownedItself
                ? "this node stopped, because it could reach too few members of its cluster to continue"
                : "the cluster has removed this node";
    }
}
