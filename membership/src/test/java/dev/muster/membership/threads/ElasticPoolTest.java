package dev.muster.membership.threads;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Phaser;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class ElasticPoolTest {
    /** Closing interrupts both threads at once, and each then waits again. The rounds vary their order. */
    @Test
    void two_idle_threads_end_when_their_owner_closes() {
        for (int round = 0; round < 300; round++) {
            NodeThreads threads = NodeThreads.standalone("test");
            ExecutorService pool = threads.newElasticPool(threads.named("worker"), 8);
            runTwoTasksUntilIdle(pool);
            runTwoTasksUntilIdle(pool);

            threads.close();

            awaitThat(() -> threads.runningThreadNames().isEmpty());
        }
    }

    private static void runTwoTasksUntilIdle(ExecutorService pool) {
        Set<Thread> workers = ConcurrentHashMap.newKeySet();
        Phaser started = new Phaser(3);
        for (int task = 0; task < 2; task++) {
            pool.execute(() -> {
                workers.add(Thread.currentThread());
                started.arriveAndAwaitAdvance();
            });
        }
        started.arriveAndAwaitAdvance();
        awaitThat(() -> workers.stream().allMatch(worker -> worker.getState() == Thread.State.TIMED_WAITING));
    }

    private static void awaitThat(Callable<Boolean> condition) {
        await().pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofMinutes(1))
                .until(condition);
    }
}
