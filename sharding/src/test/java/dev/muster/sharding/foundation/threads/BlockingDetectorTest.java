package dev.muster.sharding.foundation.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.Barrier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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
        EntityPool other =
                new EntityPool("idle", 1, 1, NodeThreads.standalone("test"), (thread, thrown) -> {}, Runnable::run);
        try {
            other.execute(() -> {});
            await().until(() -> other.threads().stream().anyMatch(ThreadProgress::isIdle));
            List<ThreadProgress> both = new ArrayList<>(pool.threads());
            both.addAll(other.threads());

            detector.sample(both, TENTH_OF_A_SECOND);

            assertThat(detector.sample(both, TENTH_OF_A_SECOND)).containsExactlyElementsOf(pool.threads());
        } finally {
            other.shutdown();
        }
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
