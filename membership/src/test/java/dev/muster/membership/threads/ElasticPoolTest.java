package dev.muster.membership.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import org.junit.jupiter.api.Test;

class ElasticPoolTest {
    @Test
    void threads_that_have_taken_turns_all_end_when_their_owner_closes() {
        for (int round = 0; round < 100; round++) {
            NodeThreads threads = NodeThreads.standalone("test");
            ExecutorService pool = threads.newElasticPool(threads.named("worker"), 4);
            for (int turn = 0; turn < 10; turn++) {
                CompletableFuture.allOf(
                                CompletableFuture.runAsync(() -> {}, pool), CompletableFuture.runAsync(() -> {}, pool))
                        .join();
            }

            threads.close();

            await().pollInterval(Duration.ofMillis(1))
                    .atMost(Duration.ofMinutes(1))
                    .untilAsserted(
                            () -> assertThat(threads.runningThreadNames()).isEmpty());
        }
    }
}
