package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.shutdown.NodeShutdown;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node is closed while one of its handlers blocks for longer than the hand-off may take. */
@Tag("real-time")
@Tag("slow")
class StuckHandlerLeaveTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final CompletableFuture<Void> running = new CompletableFuture<>();
    private final CompletableFuture<Void> release = new CompletableFuture<>();

    @AutoClose
    private final CapturedLog log = CapturedLog.warningsOf(NodeShutdown.class);

    @TempDir
    private Path data;

    final class Printer extends Entity<Printer> {
        record Block() implements Request<Printer, Void> {}

        record Where() implements Request<Printer, String> {}

        Printer(String node) {
            on(Where.class, where -> reply(node));
            on(Block.class, block -> {
                running.complete(null);
                release.join();
                return done();
            });
        }
    }

    @Test
    void a_tell_that_is_held_for_the_stuck_shard_does_not_keep_the_node_from_leaving() {
        try (Node survivor = builder("survivor").start();
                Node leaver = builder("leaver")
                        .seeds(survivor.self().node().address())
                        .start()) {
            String id = IntStream.range(0, 1000)
                    .mapToObj(number -> "p" + number)
                    .filter(name -> survivor.entity(Printer.class, name)
                            .await(new Printer.Where())
                            .equals("leaver"))
                    .findFirst()
                    .orElseThrow();
            survivor.entity(Printer.class, id).tell(new Printer.Block());
            running.join();
            CompletableFuture<Done> exited = new CompletableFuture<>();
            CoordinatedShutdown.get(leaver.system())
                    .addTask(CoordinatedShutdown.PhaseClusterShutdown(), "exited", () -> {
                        exited.complete(Done.done());
                        release.complete(null);
                        return exited;
                    });

            CompletableFuture<Void> closed =
                    CompletableFuture.runAsync(leaver::close, task -> new Thread(task).start());
            await().atMost(PATIENCE).until(() -> {
                leaver.entity(Printer.class, id).tell(new Printer.Where());
                return leaver.shards(Printer.class).stream().anyMatch(shard -> shard.held() > 0);
            });

            assertThat(closed).succeedsWithin(PATIENCE);
            assertThat(exited).isCompleted();
            assertThat(log.events())
                    .noneMatch(line -> line.getFormattedMessage().contains("Failed to leave"));
        } finally {
            release.complete(null);
        }
    }

    private Node.Builder builder(String name) {
        return Node.named("shop")
                .host("127.0.0.1")
                .port(0)
                .data(data)
                .shards(4)
                .settings(Map.of("pekko.coordinated-shutdown.phases.muster-leave.timeout", "15 s"))
                .entity(Printer.class, () -> new Printer(name));
    }
}
