package dev.muster.runtime.shutdown;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
@Tag("extended")
class NodeShutdownTest {
    /** Much shorter than the 30-minute timeout of the shutdown phase that hangs. */
    private static final Duration SOON = Duration.ofMinutes(2);

    @Test
    void a_hanging_shutdown_is_abandoned_and_the_actor_system_stops_within_the_timeout() {
        ActorSystem<Void> system = ActorSystem.create(
                Behaviors.empty(),
                "hanging",
                ConfigFactory.parseString("pekko.coordinated-shutdown.default-phase-timeout = 30 m")
                        .withFallback(ConfigFactory.load()));
        CoordinatedShutdown.get(system)
                .addTask(CoordinatedShutdown.PhaseServiceStop(), "hangs", () -> new CompletableFuture<Done>());
        Duration limit = Duration.ofSeconds(4);
        long beginNanos = System.nanoTime();

        NodeShutdown.leaveAndTerminate(system, limit);

        assertThat(system.getWhenTerminated()).succeedsWithin(SOON);
        assertThat(Duration.ofNanos(System.nanoTime() - beginNanos)).isLessThan(limit.plus(SOON));
    }
}
