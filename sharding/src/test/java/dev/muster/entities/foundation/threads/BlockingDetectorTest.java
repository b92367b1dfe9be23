package dev.muster.entities.foundation.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.Barrier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class BlockingDetectorTest {
    private static final long TENTH_OF_A_SECOND = Duration.ofMillis(100).toNanos();

    private final Barrier database = new Barrier();
    private final EntityPool pool =
            new EntityPool("test", 1, 1, NodeThreads.standalone("test"), (thread, thrown) -> {}, Runnable::run);
    private final EntityPool other =
            new EntityPool("other", 1, 1, NodeThreads.standalone("test"), (thread, thrown) -> {}, Runnable::run);
    private final List<ThreadProgress> reported = new ArrayList<>();
    private final BlockingDetector detector = new BlockingDetector(reported::add);

    @BeforeEach
    void blockOneThread() {
        pool.execute(database::block);
        database.awaitArrivals(1);
        awaitParked();
    }

    @AfterEach
    void stop() {
        database.close();
        pool.shutdown();
        other.shutdown();
    }

    @Test
    void a_waiting_thread_is_blocked_from_the_second_sample_on() {
        assertThat(detector.sample(pool.threads(), TENTH_OF_A_SECOND)).isEmpty();
        assertThat(detector.sample(pool.threads(), TENTH_OF_A_SECOND)).hasSize(1);
    }

    @Test
    void reports_an_input_once_when_it_has_waited_for_a_second() {
        sample(10);
        assertThat(reported).isEmpty();

        sample(100);
        assertThat(reported).hasSize(1);
    }

    @Test
    void a_pause_of_the_jvm_is_not_blamed_on_a_handler() {
        sample(1);

        detector.sample(pool.threads(), Duration.ofSeconds(30).toNanos());

        assertThat(reported).isEmpty();
    }

    @Test
    void an_idle_thread_is_not_blocked() {
        database.close();
        await().until(() ->
                pool.threads().stream().noneMatch(thread -> ThreadProgress.isRunning(thread.taskCounter())));

        sample(20);

        assertThat(detector.sample(pool.threads(), TENTH_OF_A_SECOND)).isEmpty();
        assertThat(reported).isEmpty();
    }

    @Test
    void an_idle_thread_is_not_blocked_beside_one_that_is() {
        other.execute(() -> {});
        await().until(() -> other.threads().stream().anyMatch(ThreadProgress::isIdle));
        List<ThreadProgress> both = new ArrayList<>(pool.threads());
        both.addAll(other.threads());

        detector.sample(both, TENTH_OF_A_SECOND);

        assertThat(detector.sample(both, TENTH_OF_A_SECOND)).containsExactlyElementsOf(pool.threads());
    }

    @Test
    void a_blocked_subtask_counts_after_its_handler_has_ended() {
        try (Barrier service = new Barrier()) {
            other.execute(() -> ForkJoinTask.adapt(service::block).fork());
            service.awaitArrivals(1);
            awaitOther(Thread.State.WAITING);

            assertThat(sampleOther(detector, 20)).hasSize(1);
            assertThat(reported).isEmpty();
        }
    }

    @Test
    void waiting_for_a_lock_of_muster_is_not_blocking() {
        Object lock = new CoarseTimeouts(NodeThreads.standalone("test"));
        synchronized (lock) {
            other.execute(() -> enter(lock));
            awaitOther(Thread.State.BLOCKED);

            assertThat(sampleOther(detector, 20)).isEmpty();
            assertThat(reported).isEmpty();
        }
    }

    @Test
    void waiting_for_a_lock_whose_owner_runs_is_blocking_only_after_a_second() {
        Object lock = new Object();
        synchronized (lock) {
            other.execute(() -> enter(lock));
            awaitOther(Thread.State.BLOCKED);

            assertThat(sampleOther(detector, 5)).isEmpty();
            assertThat(sampleOther(detector, 10)).hasSize(1);
        }
    }

    @Test
    void waiting_for_a_lock_whose_owner_waits_is_blocking() {
        Object lock = new Object();
        try (Barrier service = new Barrier()) {
            Thread owner = new Thread(() -> {
                synchronized (lock) {
                    service.block();
                }
            });
            owner.start();
            service.awaitArrivals(1);
            await().until(() -> owner.getState() == Thread.State.WAITING);
            other.execute(() -> enter(lock));
            awaitOther(Thread.State.BLOCKED);

            assertThat(sampleOther(detector, 2)).hasSize(1);
        }
    }

    @Test
    void a_runnable_thread_is_blocked_only_if_it_gets_a_processor() {
        AtomicLong cpuNanos = new AtomicLong();
        BlockingDetector descheduled = new BlockingDetector(reported::add, thread -> 0);
        BlockingDetector computing =
                new BlockingDetector(thread -> {}, thread -> cpuNanos.addAndGet(TENTH_OF_A_SECOND / 10));
        CompletableFuture<Void> started = new CompletableFuture<>();
        CompletableFuture<Void> finished = new CompletableFuture<>();
        other.execute(() -> {
            started.complete(null);
            while (!finished.isDone()) {
                Thread.onSpinWait();
            }
        });
        try {
            started.join();

            assertThat(sampleOther(descheduled, 30)).isEmpty();
            assertThat(reported).isEmpty();
            assertThat(sampleOther(computing, 30)).hasSize(1);
        } finally {
            finished.complete(null);
        }
    }

    private static void enter(Object lock) {
        synchronized (lock) {
            lock.notifyAll();
        }
    }

    private List<ThreadProgress> sampleOther(BlockingDetector sampler, int times) {
        for (int i = 1; i < times; i++) {
            sampler.sample(other.threads(), TENTH_OF_A_SECOND);
        }
        return sampler.sample(other.threads(), TENTH_OF_A_SECOND);
    }

    private void awaitOther(Thread.State state) {
        await().until(() -> other.threads().stream().anyMatch(each -> each.thread.getState() == state));
    }

    private void sample(int times) {
        for (int i = 0; i < times; i++) {
            detector.sample(pool.threads(), TENTH_OF_A_SECOND);
        }
    }

    private void awaitParked() {
        await().until(() -> pool.threads().stream().allMatch(each -> each.thread.getState() == Thread.State.WAITING));
    }
}
