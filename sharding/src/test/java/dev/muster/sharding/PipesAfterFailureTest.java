package dev.muster.sharding;

import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
@Tag("real-time")
class PipesAfterFailureTest {
    private final List<CompletableFuture<Integer>> calls =
            Stream.generate(CompletableFuture<Integer>::new).limit(40).toList();
    private final Queue<Integer> results = new ConcurrentLinkedQueue<>();

    @TempDir
    private Path snapshots;

    private ActorTestKit kit;

    public static final class Batch extends Entity<Batch> {
        record Begin() implements Request<Batch, Void> {}

        record Done(int number) implements Request<Batch, Void> {}

        Batch(List<CompletableFuture<Integer>> calls, Queue<Integer> results) {
            on(Begin.class, begin -> {
                calls.forEach(call -> pipe(call, Done::new));
                return done();
            });
            on(Done.class, call -> {
                results.add(call.number());
                return done();
            });
        }
    }

    /** Loads two values from a service that is down. */
    public static final class Loader extends Entity<Loader> {
        record Ping() implements Request<Loader, Void> {}

        Loader() {
            on(Ping.class, ping -> reject("not loaded"));
        }

        @Override
        protected void onActivate() {
            pipe(CompletableFuture.failedFuture(new IOException("down")), value -> new Ping());
            pipe(CompletableFuture.failedFuture(new IOException("down")), value -> new Ping());
        }
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    @Test
    void results_wait_for_the_backoff_in_order() {
        Sharding sharding = start(new EntityType<>(Batch.class, () -> new Batch(calls, results), TestNode.PATIENT));
        sharding.entity(Batch.class, "a").await(new Batch.Begin());
        patiently().until(() -> calls.get(39).getNumberOfDependents() > 0);

        // If each of these failures caused its own backoff, the results would have to wait for minutes.
        calls.subList(0, 30).forEach(call -> call.completeExceptionally(new IOException("timeout")));
        IntStream.range(30, 40).forEach(number -> calls.get(number).complete(number));

        patiently().until(() -> results.size() == 10);
        assertThat(results)
                .containsExactlyElementsOf(IntStream.range(30, 40).boxed().toList());
        assertThat(sharding.counters().deliveries().undelivered()).isZero();
    }

    @Test
    void an_obsolete_result_does_not_keep_an_entity_from_backing_off() {
        Duration backoff = Duration.ofHours(1);
        Sharding sharding = start(
                new EntityType<>(Loader.class, Loader::new, TestNode.PATIENT.withRestartBackoff(backoff, backoff)));
        EntityRef<Loader> loader = sharding.entity(Loader.class, "a");
        loader.tell(new Loader.Ping());

        patiently()
                .untilAsserted(() -> assertThat(catchThrowable(() -> loader.await(new Loader.Ping())))
                        .isInstanceOf(EntityFailed.class)
                        .hasMessageContaining("times in a row"));
    }

    private Sharding start(EntityType<?> type) {
        kit = TestNode.start(snapshots, Map.of());
        return Sharding.start(
                kit.system(), List.of(type), ShardingSettings.defaults().withShards(4));
    }
}
