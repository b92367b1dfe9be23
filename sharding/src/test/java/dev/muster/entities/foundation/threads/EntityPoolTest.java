package dev.muster.entities.foundation.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.Barrier;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("real-time")
class EntityPoolTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final Barrier database = new Barrier();
    private final Queue<Throwable> uncaught = new ConcurrentLinkedQueue<>();
    private final EntityPool pool = new EntityPool(
            "test", 2, 20, NodeThreads.standalone("test"), (thread, thrown) -> uncaught.add(thrown), Runnable::run);

    @AfterEach
    void stop() {
        database.close();
        pool.shutdown();
    }

    @Test
    void a_larger_tier_takes_over_the_tasks_behind_blocked_threads() {
        IntStream.range(0, 5).forEach(i -> pool.execute(database::block));
        database.awaitArrivals(2);

        pool.adjustTier(List.copyOf(pool.threads()));

        database.awaitArrivals(5);
        assertThat(pool.currentTierSize()).isEqualTo(8);
    }

    @Test
    void a_sample_after_the_shutdown_loses_no_queued_task() {
        IntStream.range(0, 5).forEach(i -> pool.execute(database::block));
        database.awaitArrivals(2);
        pool.shutdown();

        pool.adjustTier(List.copyOf(pool.threads()));

        database.close();
        database.awaitArrivals(5);
    }

    @Test
    void a_task_wakes_the_sleeping_watchdog() {
        Thread watchdog = new Thread(() -> pool.awaitWork(Duration.ofHours(1)));
        watchdog.start();
        await().atMost(PATIENCE).until(() -> watchdog.getState() == Thread.State.TIMED_WAITING);

        pool.execute(database::block);

        await().atMost(PATIENCE).until(() -> !watchdog.isAlive());
    }

    @Test
    void the_watchdog_does_not_sleep_while_a_task_awaits_a_future() {
        CompletableFuture<String> reply = new CompletableFuture<>();
        pool.execute(reply::join);
        await().atMost(PATIENCE).until(() -> pool.threads().stream().anyMatch(ThreadProgress::isInManagedBlock));

        CompletableFuture<Void> watchdog = CompletableFuture.runAsync(() -> pool.awaitWork(Duration.ofHours(1)));

        assertThat(watchdog).succeedsWithin(PATIENCE);
        reply.complete("done");
    }

    @Test
    void grows_no_further_than_its_limit_and_shrinks_when_nothing_blocks() {
        IntStream.range(0, 100).forEach(i -> pool.execute(database::block));
        for (int started : new int[] {2, 2 + 8, 2 + 8 + 20}) {
            database.awaitArrivals(started);
            pool.adjustTier(List.copyOf(pool.threads()));
        }
        assertThat(pool.currentTierSize()).isEqualTo(20);

        database.close();
        IntStream.range(0, 1000).forEach(i -> pool.adjustTier(List.of()));

        assertThat(pool.currentTierSize()).isEqualTo(2);
        database.awaitArrivals(100);
    }

    @ParameterizedTest
    @CsvSource({"8, 0", "8, 1", "8, 2", "8, 3", "64, 0", "64, 1"})
    void a_parallel_stream_leaves_half_of_the_largest_tier_free(int minThreads, int tier) {
        EntityPool grown = new EntityPool(
                "grown", minThreads, 256, NodeThreads.standalone("test"), (thread, thrown) -> {}, Runnable::run);
        for (int i = 0; i < tier; i++) {
            grown.adjustTier(Collections.nCopies(256, new ThreadProgress(grown, i)));
        }
        AtomicInteger subtasks = new AtomicInteger();

        try { // A stream creates one container for each subtask, and each subtask can block one thread.
            assertThat(CompletableFuture.supplyAsync(
                            () -> IntStream.range(0, 1000)
                                    .parallel()
                                    .collect(subtasks::incrementAndGet, (container, i) -> {}, (left, right) -> {}),
                            grown))
                    .succeedsWithin(PATIENCE);
        } finally {
            grown.shutdown();
        }

        assertThat(subtasks.get()).isBetween(minThreads, 128);
    }

    @Test
    void every_task_runs_once_while_the_tier_keeps_changing() {
        AtomicIntegerArray runs = new AtomicIntegerArray(200_000);
        List<ThreadProgress> blocked = IntStream.range(0, 10)
                .mapToObj(i -> new ThreadProgress(pool, i < 2 ? 0 : 1))
                .toList();

        CompletableFuture<Void> submitted = CompletableFuture.runAsync(
                () -> IntStream.range(0, runs.length()).forEach(i -> pool.execute(() -> runs.incrementAndGet(i))));
        for (int sample = 0; !submitted.isDone(); sample++) {
            pool.adjustTier(sample % 450 < 2 ? blocked : List.of());
        }

        await().atMost(PATIENCE).until(() -> IntStream.range(0, runs.length()).allMatch(i -> runs.get(i) == 1));
    }

    @Test
    void reports_what_a_task_throws() {
        AssertionError thrown = new AssertionError("broken");

        pool.execute(() -> {
            throw thrown;
        });

        await().atMost(PATIENCE).until(() -> uncaught.contains(thrown));
    }

    @Test
    void runs_a_task_that_arrives_after_the_shutdown() {
        CompletableFuture<String> ran = new CompletableFuture<>();
        pool.shutdown();

        pool.execute(() -> ran.complete("ran"));

        assertThat(ran).succeedsWithin(PATIENCE);
    }
}
