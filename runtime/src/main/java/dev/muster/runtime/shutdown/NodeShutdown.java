package dev.muster.runtime.shutdown;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.ShutdownProgress;
import dev.muster.runtime.pekko.ActorSystems;
import dev.muster.sharding.bridge.ShardingConfig;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;

/**
 * Stops a node in two steps. It first closes the sources of requests, such as web servers, while the node can still
 * reply to them. It then closes the node's own resources in reverse order of opening, which hands off the entities,
 * leaves the cluster and stops the actor system. Thread safe.
 */
public final class NodeShutdown {
    private static final Logger LOG = OneLineLogger.of(NodeShutdown.class);

    /** The time limit for what follows the hand-off: exiting the cluster and terminating the actor system. */
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(19);

    /** The part of that time for the termination, in case an actor does not stop. */
    private static final Duration TERMINATION_TIMEOUT = Duration.ofSeconds(6);

    private final PreShutdownHooks preShutdownHooks;
    private final ResourceStack resources;
    private volatile boolean isCloseRequested;

    public NodeShutdown(ActorSystem<?> system, ResourceStack resources) {
        this.preShutdownHooks = PreShutdownHooks.install(system);
        this.resources = resources;
    }

    /** Registers a source of requests to close in the first step. */
    public void closeFirst(AutoCloseable hook) {
        preShutdownHooks.add(hook);
    }

    /** Runs both steps and returns when the node has stopped. */
    public void close() {
        isCloseRequested = true;
        preShutdownHooks.close().join();
        resources.close();
    }

    /** Returns whether the application has called {@link #close}. */
    public boolean isCloseRequested() {
        return isCloseRequested;
    }

    /** Returns whether the first step has begun, either through {@link #close} or because the JVM is exiting. */
    public boolean hasBegun() {
        return preShutdownHooks.isClosing();
    }

    /** Logs a warning when the node is downed. Call this for a node whose process keeps running after that. */
    public static void warnWhenDowned(ActorSystem<?> system) {
        CompletionStage<Void> unused = ShutdownProgress.whenBegun(system).thenAccept(reason -> {
            if (reason.equals(CoordinatedShutdown.clusterDowningReason())) {
                LOG.warn("This node was downed. It serves nothing any more, and never rejoins its cluster. Restart its "
                        + "process, or use startOrExit() under a supervisor that does so.");
            }
        });
    }

    /** Returns the time limit of the second step. */
    public static Duration closeTimeout(ActorSystem<?> system) {
        return ShardingConfig.leaveBudget(system.settings().config()).plus(EXIT_TIMEOUT);
    }

    /**
     * Leaves the cluster gracefully and terminates the actor system within {@code timeout}. This also works on a thread
     * that is already interrupted, and preserves its interrupt status.
     */
    public static void leaveAndTerminate(ActorSystem<?> system, Duration timeout) {
        boolean wasInterrupted = Thread.interrupted();
        long terminationNanos = Math.min(TERMINATION_TIMEOUT.toNanos(), timeout.toNanos() / 4);
        CompletionStage<Done> left =
                CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.actorSystemTerminateReason());
        awaitOrWarn(
                left,
                timeout.toNanos() - terminationNanos,
                "Failed to leave the cluster gracefully; terminating the actor system anyway");
        // terminate() would wait for the coordinated shutdown, which may just have timed out.
        ActorSystems.terminateNow(system);
        awaitTermination(system, terminationNanos);
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Waits until the actor system has terminated, and logs a warning on timeout. */
    static void awaitTermination(ActorSystem<?> system, long timeoutNanos) {
        awaitOrWarn(system.getWhenTerminated(), timeoutNanos, "Timed out waiting for the actor system to terminate");
    }

    private static void awaitOrWarn(CompletionStage<?> stage, long timeoutNanos, String warning) {
        try {
            stage.toCompletableFuture().get(Math.max(0, timeoutNanos), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn(warning, e);
        }
    }
}
