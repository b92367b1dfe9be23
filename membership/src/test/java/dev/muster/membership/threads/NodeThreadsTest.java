package dev.muster.membership.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class NodeThreadsTest {
    private static final Duration SOON = Duration.ofMillis(1);
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** Shorter than the time after which the threads of an open instance end by themselves. */
    private static final Duration PROMPTLY = Duration.ofSeconds(8);

    private final NodeThreads threads = NodeThreads.standalone("test");
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();

    @AfterEach
    void close() {
        released.complete(true);
        threads.close();
    }

    @Test
    void a_pooled_thread_is_a_named_daemon_with_the_owners_class_loader() {
        ClassLoader owners = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(ClassLoader.getPlatformClassLoader());
        try {
            assertThat(threads.numbered("pool").newThread(() -> {}))
                    .extracting(Thread::getName, Thread::isDaemon, Thread::getContextClassLoader)
                    .containsExactly("pool-1", true, owners);
        } finally {
            Thread.currentThread().setContextClassLoader(owners);
        }
    }

    @Test
    void an_elastic_pool_grows_to_its_maximum_and_then_queues() {
        Executor pool = threads.newElasticPool(threads.numbered("pool"), 2);

        pool.execute(released::join);
        pool.execute(released::join);
        CompletableFuture<Void> third = CompletableFuture.runAsync(() -> {}, pool);

        await().untilAsserted(() -> assertThat(threads.runningThreadNames()).containsExactly("pool-1", "pool-2"));
        assertThat(third).isNotDone();
        released.complete(true);
        assertThat(third).succeedsWithin(PATIENCE);
    }

    @Test
    void a_fixed_pool_rejects_a_task_when_its_queue_is_full() {
        Executor pool = threads.newFixedPool(threads.named("pool"), 1, 1);
        pool.execute(released::join);
        pool.execute(() -> {});

        assertThatThrownBy(() -> pool.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
    }

    @Test
    void a_timeout_fires_while_other_timer_tasks_block() {
        for (int i = 1; i < NodeThreads.MAX_TIMER_TASK_THREADS; i++) {
            threads.delayed(SOON, Runnable::run).execute(released::join);
        }

        assertTimesOut(threads.orTimeout(new CompletableFuture<>(), SOON));
    }

    @Test
    void a_task_runs_even_if_its_executor_has_been_shut_down() {
        ExecutorService stopped = threads.newElasticPool(threads.named("pool"), 1);
        stopped.shutdown();

        assertThat(CompletableFuture.supplyAsync(
                        () -> Thread.currentThread().getName(), threads.delayed(SOON, stopped)))
                .succeedsWithin(PATIENCE)
                .isEqualTo("test-timer-task-1");
    }

    @Test
    void a_future_that_completes_in_time_releases_its_timer() {
        CompletableFuture<String> future = threads.orTimeout(new CompletableFuture<>(), Duration.ofDays(365_000));
        assertThat(threads.pendingTimerCount()).isOne();

        future.complete("done");

        assertThat(threads.pendingTimerCount()).isZero();
    }

    @Test
    void a_canceled_task_does_not_run_and_releases_its_timer() {
        List<Runnable> submitted = new ArrayList<>();
        ScheduledTask task = threads.schedule(Duration.ofDays(1), submitted::add, () -> {});

        task.cancel();

        assertThat(submitted).isEmpty();
        assertThat(threads.pendingTimerCount()).isZero();
    }

    @Test
    void a_repeated_task_survives_its_failures_and_ends_when_canceled() {
        AtomicInteger runs = new AtomicInteger();
        Future<?> handle = threads.repeat(SOON, () -> {
            if (runs.incrementAndGet() == 1) {
                throw new IllegalStateException("expected");
            }
        });
        await().until(() -> runs.get() > 2);

        handle.cancel(false);
        threads.close();

        await().atMost(PROMPTLY).until(() -> threads.runningThreadNames().isEmpty());
    }

    @Test
    void closing_ends_idle_threads_and_the_timer_thread_despite_pending_timers() {
        threads.newElasticPool(threads.named("elastic"), 1).execute(() -> {});
        threads.newFixedPool(threads.named("fixed"), 1, 1).execute(() -> {});
        threads.delayed(Duration.ofMinutes(1)).execute(() -> {});
        await().untilAsserted(() ->
                assertThat(threads.runningThreadNames()).containsExactly("elastic", "fixed", "test-timer"));

        threads.close();

        await().atMost(PROMPTLY).until(() -> threads.runningThreadNames().isEmpty());
    }

    @Test
    void closing_lets_running_and_queued_tasks_finish_without_an_interrupt() {
        ExecutorService pool = threads.newFixedPool(threads.named("pool"), 1, 1);
        Future<Boolean> first = pool.submit(() -> released.get());
        Future<Boolean> queued = pool.submit(() -> true);

        threads.close();
        released.complete(true);

        assertThat(first).succeedsWithin(PATIENCE);
        assertThat(queued).succeedsWithin(PATIENCE);
    }

    @Test
    void a_delay_that_is_pending_at_close_ends_but_not_early() {
        Duration delay = Duration.ofMillis(200);
        long startNanos = System.nanoTime();
        CompletableFuture<Long> endNanos = CompletableFuture.supplyAsync(System::nanoTime, threads.delayed(delay));

        threads.close();

        assertThat(endNanos).succeedsWithin(PATIENCE);
        assertThat(endNanos.join() - startNanos).isGreaterThanOrEqualTo(delay.toNanos());
    }

    @Test
    void background_work_that_is_pending_at_close_or_scheduled_later_is_dropped() {
        AtomicInteger runs = new AtomicInteger();
        Executor background = threads.delayedUnlessClosed(Duration.ofSeconds(1), Runnable::run);
        background.execute(runs::incrementAndGet);

        threads.close();
        background.execute(runs::incrementAndGet);

        assertTimesOut(threads.orTimeout(new CompletableFuture<>(), Duration.ofMillis(1100)));
        assertThat(runs).hasValue(0);
    }

    @Test
    void a_timeout_that_is_set_after_close_fires() {
        threads.close();

        assertTimesOut(threads.orTimeout(new CompletableFuture<>(), SOON));
    }

    private static void assertTimesOut(CompletableFuture<?> future) {
        assertThat(future.handle((result, failure) -> failure))
                .succeedsWithin(PATIENCE)
                .isInstanceOf(TimeoutException.class);
    }
}
