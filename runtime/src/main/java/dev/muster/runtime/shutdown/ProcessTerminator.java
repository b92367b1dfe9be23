package dev.muster.runtime.shutdown;

import dev.muster.membership.downing.Decision;
import dev.muster.runtime.admin.NodeDrain;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;

/** Ends a process that is there for a node when the node cannot go on or is drained, whatever other threads there are. */
public final class ProcessTerminator {
    /** Unlike that of a failed start, and of a JVM that ends as it is out of memory. */
    private static final int EXIT_CODE_STOPPED = 4;

    /** No failure, so that a supervisor which restarts after failures leaves the node out. */
    private static final int EXIT_CODE_DRAINED = 0;

    private ProcessTerminator() {}

    /**
     * Waits, in a thread of its own, until the actor system begins to stop, and then until it has.
     *
     * @param decisions whom the node has downed; asked once the system has stopped
     * @param isCloseRequested whether that is what somebody wants
     */
    public static void exitWhenNodeStops(
            ActorSystem<?> system, Supplier<List<Decision>> decisions, BooleanSupplier isCloseRequested) {
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
        CompletableFuture<CoordinatedShutdown.Reason> shutdownReason = new CompletableFuture<>();
        shutdown.addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "muster-process-end", () -> {
            shutdown.getShutdownReason().ifPresent(shutdownReason::complete);
            return CompletableFuture.completedFuture(Done.done());
        });
        shutdown.getShutdownReason()
                .ifPresent(shutdownReason::complete); // it may have begun before, and has no use for the task then
        NodeDrain drain = NodeDrain.of(system);
        Runnable exitTask = () -> {
            CoordinatedShutdown.Reason reason = shutdownReason.join();
            if (drain.isRequested()) {
                drain.awaitClosed();
                System.err.println("muster: this node was drained by an operator");
                System.exit(EXIT_CODE_DRAINED);
            } else if (!isCloseRequested.getAsBoolean() && !reason.equals(CoordinatedShutdown.jvmExitReason())) {
                NodeShutdown.awaitTermination(system, NodeShutdown.CLOSE_TIMEOUT.toNanos());
                System.err.println("muster: "
                        + (reason.equals(CoordinatedShutdown.clusterDowningReason())
                                ? describeDowning(decisions.get())
                                : "the actor system terminated unexpectedly")
                        + "; start the process again");
                System.exit(EXIT_CODE_STOPPED);
            }
        };
        // No daemon, or the process might end before it has its exit code.
        new Thread(exitTask, "muster-process-end").start();
    }

    /** A node that ends itself need not know whether there are others that go on. */
    static String describeDowning(List<Decision> decisions) {
        boolean hasDownedItself = decisions.stream()
                .anyMatch(decision -> decision.isOwnEnd() && decision.ground() != Decision.Ground.REMOVED);
        return hasDownedItself
                ? "this node stopped, because it could reach too few members of its cluster to continue"
                : "the cluster has removed this node";
    }
}
