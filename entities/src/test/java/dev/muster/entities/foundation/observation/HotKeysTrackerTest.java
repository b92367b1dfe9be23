package dev.muster.entities.foundation.observation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.HotEntity;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class HotKeysTrackerTest {
    @Test
    void finds_the_hot_entity_and_its_shard_with_concurrent_threads() {
        HotKeysTracker feed = new HotKeysTracker(16);
        ExecutorService threads = Executors.newFixedThreadPool(4);
        List<CompletableFuture<Void>> done = new ArrayList<>();
        for (int thread = 0; thread < 4; thread++) {
            done.add(CompletableFuture.runAsync(
                    () -> {
                        for (int message = 0; message < 100_000; message++) {
                            boolean isHot = message % 4 == 0;
                            feed.record(isHot ? "hot" : "cold" + message, isHot ? 7 : message % 7);
                        }
                    },
                    threads));
        }
        done.forEach(CompletableFuture::join);
        threads.shutdown();

        List<HotEntity> hottest = feed.summarize().hottest();
        double[] shards = feed.messageRatesByShard();

        assertThat(hottest).hasSizeBetween(1, 128);
        assertThat(hottest.get(0).id()).isEqualTo("hot");
        assertThat(shards).hasSize(16);
        for (int shard = 0; shard < 16; shard++) {
            assertThat(shards[shard]).isLessThanOrEqualTo(shards[7]);
        }
        assertThat(hottest.get(0).perSecond() - hottest.get(0).uncertainty()).isLessThan(shards[7] * 1.1);
    }

    @Test
    void rates_stay_accurate_when_high_load_reduces_sampling() {
        HotKeysTracker feed = new HotKeysTracker(2);
        feed.tick(0);
        for (int message = 0; message < 1_000_000; message++) {
            feed.record("early", 0);
        }
        feed.tick(TimeUnit.SECONDS.toNanos(1));

        for (int message = 0; message < 1_000_000; message++) {
            feed.record("late", 1);
        }

        double[] shards = feed.messageRatesByShard();
        // The ratio is higher on a slow machine, because the early counts decay.
        assertThat(shards[1] / shards[0]).isGreaterThan(0.8);
    }
}
