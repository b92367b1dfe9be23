package dev.muster.entities.foundation.threads;

import static org.awaitility.Awaitility.await;

import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class AdaptivePoolTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final NodeThreads threads = NodeThreads.standalone("test");
    private final AtomicBoolean isOver = new AtomicBoolean();
    private AdaptivePool pool;

    @AfterEach
    void stop() {
        isOver.set(true);
        pool.shutdown();
        threads.close();
    }

    @Test
    void tasks_that_resubmit_themselves_do_not_starve_one_from_outside() {
        pool = new AdaptivePool("test", 1, 1, threads);
        AtomicInteger runs = new AtomicInteger();
        repeat(runs::incrementAndGet);
        await().atMost(PATIENCE).until(() -> runs.get() > 100);
        AtomicBoolean hasRun = new AtomicBoolean();

        pool.execute(() -> hasRun.set(true));

        await().atMost(PATIENCE).untilTrue(hasRun);
    }

    @Test
    void grows_while_tasks_queue_behind_short_waits() {
        pool = new AdaptivePool("test", 2, 64, threads);

        for (int index = 0; index < 100; index++) {
            repeat(() -> LockSupport.parkNanos(1_000_000));
        }

        await().atMost(PATIENCE).until(() -> threads.runningThreadNames().size() > 30);
    }

    private void repeat(Runnable task) {
        pool.execute(() -> {
            task.run();
            if (!isOver.get()) {
                repeat(task);
            }
        });
    }
}
