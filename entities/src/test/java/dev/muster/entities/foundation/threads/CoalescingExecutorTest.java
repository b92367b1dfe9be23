package dev.muster.entities.foundation.threads;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.build.threads.Spinning;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
@Tag("real-time")
class CoalescingExecutorTest {
    private static final int MAX_WORKERS = 4;
    private static final Duration SOON = Duration.ofMillis(1);
    /** With this check interval, the monitor cannot hide a lost wake-up. */
    private static final Duration NEVER = Duration.ofHours(1);

    private final CompletableFuture<Throwable> uncaught = new CompletableFuture<>();
    private final Semaphore blocker = new Semaphore(0);
    private final ThreadPoolExecutor pool = (ThreadPoolExecutor) Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task);
        thread.setUncaughtExceptionHandler((failed, thrown) -> uncaught.complete(thrown));
        return thread;
    });

    @AfterEach
    void stop() {
        blocker.release(MAX_WORKERS);
        pool.shutdownNow();
    }

    @Test
    void a_task_runs_on_the_thread_of_the_task_that_submitted_it() throws Exception {
        CoalescingExecutor executor = executor(NEVER);
        CompletableFuture<Boolean> isSameThread = new CompletableFuture<>();

        executor.execute(() -> {
            Thread first = Thread.currentThread();
            executor.execute(() -> isSameThread.complete(first.equals(Thread.currentThread())));
        });

        assertThat(isSameThread.get()).isTrue();
    }

    @Test
    void a_task_that_arrives_while_the_worker_ends_is_not_left_in_the_queue() {
        CoalescingExecutor executor = executor(NEVER);
        Semaphore done = new Semaphore(0);

        for (int round = 0; round < 5_000; round++) {
            executor.execute(done::release);

            assertThat(Spinning.acquire(done)).as("round %d", round).isTrue();
        }
    }

    @Test
    void blocked_tasks_do_not_hold_up_the_tasks_that_they_submitted() throws InterruptedException {
        CoalescingExecutor executor = executor(SOON);
        CountDownLatch started = new CountDownLatch(MAX_WORKERS);

        submitNextAndBlock(executor, started);

        assertThat(started.await(30, SECONDS)).isTrue();
    }

    @Test
    void the_next_task_runs_after_one_has_thrown() throws Exception {
        CoalescingExecutor executor = executor(NEVER);
        Error failure = new StackOverflowError();

        executor.execute(() -> {
            throw failure;
        });

        assertThat(executor.submit(() -> "next").get()).isEqualTo("next");
        assertThat(uncaught.get()).isSameAs(failure);
    }

    @Test
    void an_interrupt_does_not_reach_the_next_task() throws Exception {
        CoalescingExecutor executor = executor(NEVER);
        CompletableFuture<Boolean> isInterrupted = new CompletableFuture<>();

        executor.execute(() -> {
            executor.execute(() -> isInterrupted.complete(Thread.currentThread().isInterrupted()));
            Thread.currentThread().interrupt();
        });

        assertThat(isInterrupted.get()).isFalse();
    }

    @Test
    void the_workers_and_the_monitor_end_when_there_are_no_tasks() throws InterruptedException {
        CoalescingExecutor executor = executor(SOON);
        CountDownLatch started = new CountDownLatch(MAX_WORKERS);
        submitNextAndBlock(executor, started);
        started.await();

        blocker.release(MAX_WORKERS);

        await().atMost(30, SECONDS).until(() -> pool.getActiveCount() == 0);
    }

    @Test
    void tasks_are_rejected_after_shutdown() {
        CoalescingExecutor executor = executor(SOON);

        executor.shutdown();

        assertThatThrownBy(() -> executor.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
    }

    private CoalescingExecutor executor(Duration checkInterval) {
        return new CoalescingExecutor(pool, 1, MAX_WORKERS, checkInterval);
    }

    private void submitNextAndBlock(CoalescingExecutor executor, CountDownLatch started) {
        executor.execute(() -> {
            started.countDown();
            if (started.getCount() > 0) {
                submitNextAndBlock(executor, started);
            }
            blocker.acquireUninterruptibly();
        });
    }
}
