package dev.muster.runtime.shutdown;

import dev.muster.membership.downing.Decision;
import dev.muster.runtime.admin.Drain;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;

/** Ends a process that is there for a node when the node cannot go on or is drained, whatever other threads there are. */
public final class ProcessEnd {
    /** Unlike that of a failed start, and of a JVM that ends as it is out of memory. */
    private static final int EXIT_CODE = 4;

    /** No failure, so that a supervisor which restarts after failures leaves the node out. */
    private static final int DRAINED = 0;

    private ProcessEnd() {}

    /**
     * Waits, in a thread of its own, until the actor system begins to stop, and then until it has.
     *
     * @param decisions whom the node has downed; asked once the system has stopped
     * @param isClosed whether that is what somebody wants
     */
    public static void follow(ActorSystem<?> system, Supplier<List<Decision>> decisions, BooleanSupplier isClosed) {
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
        CompletableFuture<CoordinatedShutdown.Reason> begun = new CompletableFuture<>();
        shutdown.addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "muster-process-end", () -> {
            shutdown.getShutdownReason().ifPresent(begun::complete);
            return CompletableFuture.completedFuture(Done.done());
        });
        shutdown.getShutdownReason()
                .ifPresent(begun::complete); // it may have begun before, and has no use for the task then
        Drain drain = Drain.of(system);
        Runnable end = () -> {
            CoordinatedShutdown.Reason reason = begun.join();
            if (drain.isAsked()) {
                drain.awaitEnd();
                System.err.println("muster: an operator has drained this node");
                System.exit(DRAINED);
            } else if (!isClosed.getAsBoolean() && !reason.equals(CoordinatedShutdown.jvmExitReason())) {
                NodeShutdown.awaitEnd(system, NodeShutdown.CLOSE_LIMIT.toNanos());
                System.err.println("muster: "
                        + (reason.equals(CoordinatedShutdown.clusterDowningReason())
                                ? whyDowned(decisions.get())
                                : "the actor system has stopped by itself")
                        + "; start the process again");
                System.exit(EXIT_CODE);
            }
        };
        // No daemon, or the process might end before it has its exit code.
        new Thread(end, "muster-process-end").start();
    }

    /** A node that ends itself need not know whether there are others that go on. */
    static String whyDowned(List<Decision> decisions) {
        boolean isAlone = decisions.stream()
                .anyMatch(decision -> decision.isOwnEnd() && decision.ground() != Decision.Ground.REMOVED);
        return isAlone
                ? "this node has ended, as it reached too few members of its cluster to go on"
                : "the cluster has gone on without this node";
    }
}
