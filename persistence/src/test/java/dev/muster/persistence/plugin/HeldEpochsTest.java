package dev.muster.persistence.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeldEpochsTest {
    private final HeldEpochs epochs = new HeldEpochs();

    @Test
    void drops_only_the_epochs_of_entities_that_were_garbage_collected() {
        List<String> living = new ArrayList<>();
        for (int i = 0; i < 100_000; i++) {
            String id = "Counter|" + i;
            epochs.recordAcquired(id, i + 1);
            if (i % 10_000 == 0) {
                living.add(id);
            }
        }

        await().atMost(Duration.ofMinutes(1)).until(() -> {
            System.gc();
            return epochs.size() == living.size();
        });

        assertThat(epochs.epochOf("Counter|1")).isZero();
        assertThat(living).allSatisfy(id -> assertThat(epochs.epochOf(id)).isPositive());
    }

    @Test
    void the_latest_reader_keeps_its_epoch_when_the_previous_one_is_garbage_collected() {
        String second = "a".repeat(2);
        epochs.recordAcquired("a".repeat(2), 1);
        epochs.recordAcquired(second, 2);
        epochs.recordAcquired("a".repeat(2), 1);

        System.gc();

        assertThat(epochs.epochOf(second)).isEqualTo(2);
    }
}
