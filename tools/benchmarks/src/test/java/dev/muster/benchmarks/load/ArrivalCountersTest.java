package dev.muster.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArrivalCountersTest {
    @TempDir
    private Path folder;

    @Test
    void counts_of_many_threads_add_up_and_senders_are_kept_apart() throws InterruptedException {
        ArrivalCounters counters = ArrivalCounters.processLocal();
        List<Thread> threads = new ArrayList<>();
        for (int number = 0; number < 20; number++) {
            Thread thread = new Thread(() -> {
                for (int count = 0; count < 10_000; count++) {
                    counters.increment(3);
                }
            });
            threads.add(thread);
            thread.start();
        }
        counters.increment(ArrivalCounters.MAX_SENDERS - 1);
        for (Thread thread : threads) {
            thread.join();
        }

        assertThat(counters.arrivalCount(3)).isEqualTo(200_000);
        assertThat(counters.arrivalCount(ArrivalCounters.MAX_SENDERS - 1)).isEqualTo(1);
        assertThat(counters.arrivalCount(2)).isZero();
    }

    @Test
    void counters_that_map_the_same_file_share_their_counts() throws IOException {
        ArrivalCounters near = ArrivalCounters.sharedThroughFile(folder.resolve("counts"));
        ArrivalCounters far = ArrivalCounters.sharedThroughFile(folder.resolve("counts"));

        far.increment(0);

        assertThat(near.arrivalCount(0)).isEqualTo(1);
    }
}
