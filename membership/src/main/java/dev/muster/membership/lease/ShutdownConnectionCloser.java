package dev.muster.membership.lease;

import dev.muster.membership.swim.SwimExtension;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.io.Tcp;

/**
 * Closes what an ending actor system still has open. Artery flushes its connections for a while and then aborts them, but one whose
 * stream happens to complete first is closed politely instead: that waits for the other end, without a bound. Behind a cut nobody is
 * there, and a node that was downed for that very cut would never end.
 */
final class ShutdownConnectionCloser {
    private static final String FLUSH_TIMEOUT_KEY = "pekko.remote.artery.advanced.shutdown-flush-timeout";
    /** What an orderly close takes at most where the other end is there. */
    private static final Duration GRACEFUL_CLOSE_TIMEOUT = Duration.ofSeconds(1);

    private ShutdownConnectionCloser() {}

    /** Has them closed soon after {@code system} has begun to terminate. */
    static void registerShutdownTask(ExtendedActorSystem system) {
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
                                    system.dispatchers().lookup(SwimExtension.BLOCKING_DISPATCHER),
                                    ActorRef.noSender());
                    return CompletableFuture.completedFuture(Done.getInstance());
                });
    }
}
