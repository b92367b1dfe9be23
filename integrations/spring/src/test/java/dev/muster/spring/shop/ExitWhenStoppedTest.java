package dev.muster.spring.shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.LivenessState;

@Tag("slow")
@Tag("real-time")
class ExitWhenStoppedTest {
    @ParameterizedTest
    @CsvSource({"down, 4", "down-while-blocked, 4", "close, 0", "close-node, 0"})
    void the_process_exits_with_code_4_only_if_its_node_has_stopped_by_itself(
            String ending, int code, @TempDir Path data) throws Exception {
        Path log = data.resolve("output");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Application.class.getName(),
                        data.resolve("node").toString(),
                        ending)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(process.waitFor(4, TimeUnit.MINUTES))
                    .as("the process has exited")
                    .isTrue();
            assertThat(process.exitValue()).as(Files.readString(log)).isEqualTo(code);
        } finally {
            process.destroyForcibly();
        }
    }

    static final class Application {
        public static void main(String[] arguments) {
            RunningShop shop = RunningShop.start(Path.of(arguments[0]));
            if (arguments[1].equals("close")) {
                shop.close();
            } else if (arguments[1].equals("close-node")) {
                shop.node().close();
                ApplicationAvailability availability = shop.context().getBean(ApplicationAvailability.class);
                RunningShop.eventually(() -> availability.getLivenessState() == LivenessState.BROKEN);
                shop.close();
            } else {
                if (arguments[1].equals("down-while-blocked")) {
                    blockAnActor(shop.node().system());
                }
                Cluster cluster = Cluster.get(shop.node().system().classicSystem());
                cluster.down(cluster.selfAddress());
            }
        }

        /** Keeps the actor system from terminating, as a handler does that waits for a dead connection. */
        private static void blockAnActor(ActorSystem<?> system) {
            CompletableFuture<Boolean> isBlocked = new CompletableFuture<>();
            system.systemActorOf(
                    Behaviors.setup(context -> {
                        isBlocked.complete(true);
                        new Semaphore(0).acquireUninterruptibly();
                        return Behaviors.stopped();
                    }),
                    "blocked",
                    DispatcherSelector.blocking());
            isBlocked.join();
        }
    }
}
