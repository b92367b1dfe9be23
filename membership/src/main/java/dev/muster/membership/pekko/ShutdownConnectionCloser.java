package dev.muster.membership.pekko;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.io.Tcp;

/**
 * Aborts the TCP connections that a terminating actor system still has open. Artery normally flushes its connections
 * and then aborts them, but a connection whose stream completes first is closed gracefully, which waits for the peer
 * without a timeout. In a partition the peer never responds, so a node that was downed because of that partition would
 * never exit.
 */
public final class ShutdownConnectionCloser {
    private static final String FLUSH_TIMEOUT_KEY = "pekko.remote.artery.advanced.shutdown-flush-timeout";
    /** The longest that a graceful close should take when the peer is reachable. */
    private static final Duration GRACEFUL_CLOSE_TIMEOUT = Duration.ofSeconds(1);

    private ShutdownConnectionCloser() {}

    /** Arranges for the remaining connections to be aborted shortly after {@code system} starts to terminate. */
    public static void registerShutdownTask(ExtendedActorSystem system, String dispatcher) {
        Duration delay =
                system.settings().config().getDuration(FLUSH_TIMEOUT_KEY).plus(GRACEFUL_CLOSE_TIMEOUT);
        CoordinatedShutdown.get(system)
                .addTask(CoordinatedShutdown.PhaseActorSystemTerminate(), "muster-last-connections", () -> {
                    ActorRef tcpManager = Tcp.get(system).manager();
                    system.scheduler()
                            .scheduleOnce(
                                    delay,
                                    tcpManager,
                                    PoisonPill.getInstance(),
                                    system.dispatchers().lookup(dispatcher),
                                    ActorRef.noSender());
                    return CompletableFuture.completedFuture(Done.getInstance());
                });
    }
}
