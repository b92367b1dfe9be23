package dev.muster.membership.pekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.typesafe.config.ConfigFactory;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.Scheduler;
import org.apache.pekko.event.NoLogging;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import scala.concurrent.ExecutionContext;

@Tag("real-time")
@Tag("extended")
class TicklessSchedulerTest {
    private static final Duration SHORT = Duration.ofMillis(20);
    private static final ExecutionContext SAME_THREAD = ExecutionContext.fromExecutor(Runnable::run);

    private final TicklessScheduler scheduler = new TicklessScheduler(
            ConfigFactory.parseString("pekko.scheduler.tick-duration = 10ms"), NoLogging.getInstance(), Thread::new);
    private final AtomicInteger runs = new AtomicInteger();

    @AfterEach
    void close() {
        scheduler.close();
    }

    @Test
    void the_thread_sleeps_until_a_task_is_due() {
        Thread thread = awaitTask(Duration.ofMillis(500));

        assertThat(ManagementFactory.getThreadMXBean()
                        .getThreadInfo(thread.getId())
                        .getWaitedCount())
                .isLessThan(10);
    }

    @Test
    void tasks_with_equal_delays_run_in_order() {
        List<Integer> order = new CopyOnWriteArrayList<>();

        IntStream.range(0, 100).forEach(index -> scheduler.scheduleOnce(SHORT, () -> order.add(index), SAME_THREAD));
        awaitTask(SHORT);

        assertThat(order).hasSize(100).isSorted();
    }

    @Test
    void a_task_does_not_run_early() {
        long startNanos = System.nanoTime();

        awaitTask(SHORT);

        assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThanOrEqualTo(SHORT);
    }

    @Test
    void a_canceled_task_does_not_run_at_the_close() {
        Scheduler.TaskRunOnClose task = runs::incrementAndGet;
        Cancellable scheduled = scheduler.scheduleOnce(Duration.ofHours(1), task, SAME_THREAD);

        assertThat(scheduled.cancel()).isTrue();
        scheduler.close();

        assertThat(runs).hasValue(0);
    }

    @Test
    void repeating_tasks_run_until_they_are_canceled() throws InterruptedException {
        CountDownLatch byRate = new CountDownLatch(3);
        CountDownLatch byDelay = new CountDownLatch(3);
        Cancellable rate = scheduler.scheduleAtFixedRate(SHORT, SHORT, () -> count(byRate), SAME_THREAD);
        Cancellable delay = scheduler.scheduleWithFixedDelay(SHORT, SHORT, () -> count(byDelay), SAME_THREAD);
        assertThat(byRate.await(1, TimeUnit.MINUTES) && byDelay.await(1, TimeUnit.MINUTES))
                .isTrue();

        rate.cancel();
        delay.cancel();
        awaitTask(SHORT);
        int runsBefore = runs.get();
        awaitTask(SHORT.multipliedBy(3));

        assertThat(runs).hasValue(runsBefore);
    }

    @Test
    void closing_runs_only_the_tasks_that_ask_for_it() {
        Scheduler.TaskRunOnClose task = runs::incrementAndGet;
        scheduler.scheduleOnce(Duration.ofHours(1), task, SAME_THREAD);
        scheduler.scheduleOnce(Duration.ofHours(1), () -> runs.addAndGet(10), SAME_THREAD);

        scheduler.close();

        assertThat(runs).hasValue(1);
    }

    @Test
    void a_closed_scheduler_refuses_tasks() {
        scheduler.close();

        assertThatIllegalStateException().isThrownBy(() -> scheduler.scheduleOnce(SHORT, () -> {}, SAME_THREAD));
    }

    private void count(CountDownLatch latch) {
        runs.incrementAndGet();
        latch.countDown();
    }

    private Thread awaitTask(Duration delay) {
        CompletableFuture<Thread> ran = new CompletableFuture<>();
        scheduler.scheduleOnce(delay, () -> ran.complete(Thread.currentThread()), SAME_THREAD);
        return ran.orTimeout(1, TimeUnit.MINUTES).join();
    }
}
