package dev.muster.sharding;

import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.CoordinatedShutdown;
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

        record Fail() implements Request<Batch, Void> {}

        record FailCalls(int count) implements Request<Batch, Void> {}

        record Done(int number) implements Request<Batch, Void> {}

        Batch(List<CompletableFuture<Integer>> calls, Queue<Integer> results) {
            on(Begin.class, begin -> {
                calls.forEach(call -> pipe(call, Done::new));
                return done();
            });
            on(Fail.class, fail -> {
                throw new IllegalStateException("planted");
            });
            on(FailCalls.class, fail -> {
                calls.subList(0, fail.count()).forEach(call -> call.completeExceptionally(new IOException("down")));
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

    /** Calls that service in the handler of a tell, and reports how often one instance has handled it. */
    public static final class TellingLoader extends Entity<TellingLoader> {
        record Load() implements Request<TellingLoader, Void> {}

        record Touch() implements Request<TellingLoader, Void> {}

        private int loads;

        TellingLoader(Queue<Integer> loadCounts) {
            on(Touch.class, touch -> done());
            on(Load.class, load -> {
                loadCounts.add(++loads);
                for (int call = 0; call < 3 && loadCounts.size() < 10; call++) {
                    pipe(CompletableFuture.failedFuture(new IOException("down")), value -> new Touch());
                    self().tell(new Touch()); // A success between two failures, as under load.
                }
                return done();
            });
        }

        @Override
        protected void onActivate() {
            self().tell(new Load());
        }
    }

    /** Sends itself a tell for each open job when it starts. The first call of every job ends badly. */
    public static final class Jobs extends Entity<Jobs> {
        static final int COUNT = 500;

        record Run(int job) implements Request<Jobs, Void> {}

        record Called(int job, boolean isValid) implements Request<Jobs, Void> {}

        record Wake() implements Request<Jobs, Void> {}

        private final JobLog log;

        Jobs(JobLog log, CompletableFuture<Boolean> firstCall) {
            this.log = log;
            on(Wake.class, touch -> done());
            on(Run.class, run -> {
                boolean isFirst = log.calls().incrementAndGet() <= COUNT;
                pipe(
                        isFirst ? firstCall : CompletableFuture.completedFuture(true),
                        isValid -> new Called(run.job(), isValid));
                return done();
            });
            on(Called.class, call -> {
                if (!call.isValid()) {
                    throw new IllegalStateException("planted");
                }
                log.finished().add(call.job());
                return done();
            });
        }

        @Override
        protected void onActivate() {
            log.starts().incrementAndGet();
            IntStream.range(0, COUNT)
                    .filter(job -> !log.finished().contains(job))
                    .forEach(job -> self().tell(new Run(job)));
        }
    }

    record JobLog(AtomicInteger starts, AtomicInteger calls, Set<Integer> finished) {}

    /** Subscribes to a source whose thread sends it a result at once. */
    public static final class Listener extends Entity<Listener> {
        record Restart() implements Request<Listener, Void> {}

        record Received(int start) implements Request<Listener, Void> {}

        private final AtomicInteger starts;

        Listener(AtomicInteger starts, Queue<Integer> results) {
            this.starts = starts;
            on(Restart.class, fail -> {
                throw new IllegalStateException("planted");
            });
            on(Received.class, received -> {
                results.add(received.start());
                return done();
            });
        }

        @Override
        protected void onActivate() {
            EntityRef<Listener> self = self();
            int start = starts.incrementAndGet();
            Runnable source = () -> {
                if (start == 1) {
                    self.tell(new Restart());
                    self.tell(new Restart());
                }
                self.tell(new Received(start));
            };
            CompletableFuture.runAsync(source, task -> new Thread(task).start()).join();
        }
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    @Test
    void pipes_that_fail_together_count_as_one_failure() {
        EntityRef<Batch> batch = startBatch(Duration.ofHours(1));

        calls.subList(0, 30).forEach(call -> call.completeExceptionally(new IOException("timeout")));
        batch.tell(new Batch.Done(-1));
        IntStream.range(30, 40).forEach(number -> calls.get(number).complete(number));

        patiently().until(() -> results.size() == 11);
        assertThat(results).containsExactly(-1, 30, 31, 32, 33, 34, 35, 36, 37, 38, 39);
    }

    @Test
    void results_wait_for_a_backoff_in_order() {
        completeDuringBackoff(startBatch(Duration.ofSeconds(1)));

        patiently().until(() -> results.size() == 3);
        assertThat(results).containsExactly(0, 1, 2);
    }

    @Test
    void a_stop_ends_the_backoff_for_the_results_that_wait() {
        completeDuringBackoff(startBatch(Duration.ofHours(1)));

        CoordinatedShutdown.get(kit.system())
                .runAll(CoordinatedShutdown.unknownReason())
                .toCompletableFuture()
                .join();

        assertThat(results).containsExactly(0, 1, 2);
    }

    private void completeDuringBackoff(EntityRef<Batch> batch) {
        assertThatThrownBy(() -> batch.await(new Batch.Fail())).isInstanceOf(EntityFailed.class);
        assertThatThrownBy(() -> batch.await(new Batch.Fail())).isInstanceOf(EntityFailed.class);
        IntStream.range(0, 3).forEach(number -> calls.get(number).complete(number));
    }

    private EntityRef<Batch> startBatch(Duration backoff) {
        EntitySettings settings = TestNode.PATIENT.withRestartBackoff(backoff, backoff);
        EntityRef<Batch> batch = start(new EntityType<>(Batch.class, () -> new Batch(calls, results), settings))
                .entity(Batch.class, "a");
        batch.await(new Batch.Begin());
        patiently().until(() -> calls.get(39).getNumberOfDependents() > 0);
        return batch;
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

    @Test
    void the_tells_of_failed_starts_do_not_multiply() {
        EntitySettings settings = TestNode.PATIENT.withRestartBackoff(Duration.ofMillis(5), Duration.ofHours(1));
        EntityRef<TellingLoader> loader = start(
                        new EntityType<>(TellingLoader.class, () -> new TellingLoader(results), settings))
                .entity(TellingLoader.class, "a");
        loader.tell(new TellingLoader.Touch());

        patiently().until(() -> results.size() >= 10);

        assertThat(results).containsOnly(1);
    }

    @Test
    void stages_that_fail_together_cause_one_restart() {
        JobLog log = finishJobs(CompletableFuture.failedFuture(new IOException("down")));

        assertThat(log.starts()).hasValue(2);
        assertThat(log.calls()).hasValue(2 * Jobs.COUNT);
    }

    @Test
    void a_burst_of_restarts_leaves_room_for_the_tells_of_the_last_start() {
        JobLog log = finishJobs(CompletableFuture.completedFuture(false));

        assertThat(log.starts()).hasValue(Jobs.COUNT + 1);
        assertThat(log.calls()).hasValue(2 * Jobs.COUNT);
    }

    @Test
    void a_failed_stage_does_not_end_a_series_of_failures() {
        EntityRef<Batch> batch = startBatch(Duration.ofHours(1));

        batch.await(new Batch.FailCalls(3));
        assertThatThrownBy(() -> batch.await(new Batch.Fail())).hasMessageContaining("planted");

        assertThatThrownBy(() -> batch.await(new Batch.Done(0))).hasMessageContaining("times in a row");
    }

    private JobLog finishJobs(CompletableFuture<Boolean> firstCall) {
        JobLog log = new JobLog(new AtomicInteger(), new AtomicInteger(), ConcurrentHashMap.newKeySet());
        start(new EntityType<>(Jobs.class, () -> new Jobs(log, firstCall), TestNode.PATIENT))
                .entity(Jobs.class, "a")
                .tell(new Jobs.Wake());
        patiently().until(() -> log.finished().size() == Jobs.COUNT);
        return log;
    }

    @Test
    void a_backoff_keeps_the_tells_that_another_thread_has_sent_during_on_activate() {
        AtomicInteger starts = new AtomicInteger();
        start(new EntityType<>(Listener.class, () -> new Listener(starts, results), TestNode.PATIENT))
                .entity(Listener.class, "a")
                .tell(new Listener.Received(0));

        patiently().until(() -> results.contains(3));
        assertThat(results).containsExactly(0, 1, 2, 3);
    }

    private Sharding start(EntityType<?> type) {
        kit = TestNode.start(snapshots, Map.of());
        return Sharding.start(
                kit.system(), List.of(type), ShardingSettings.defaults().withShards(4));
    }
}
