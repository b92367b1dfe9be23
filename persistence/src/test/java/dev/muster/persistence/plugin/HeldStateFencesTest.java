package dev.muster.persistence.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.membership.store.StateFence;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class HeldStateFencesTest {
    private final HeldStateFences fences = new HeldStateFences();

    @Test
    void drops_only_the_epochs_of_entities_that_were_garbage_collected() {
        List<String> living = new ArrayList<>();
        for (int i = 0; i < 100_000; i++) {
            String id = "Counter|" + i;
            fences.recordAcquired(id, new StateFence(i + 1, 0, 0));
            if (i % 10_000 == 0) {
                living.add(id);
            }
        }

        await().atMost(Duration.ofMinutes(1)).until(() -> {
            System.gc();
            return fences.size() == living.size();
        });

        assertThat(fences.fenceOf("Counter|1").epoch()).isZero();
        assertThat(living)
                .allSatisfy(id -> assertThat(fences.fenceOf(id).epoch()).isPositive());
    }

    @Test
    void the_latest_reader_keeps_its_epoch_when_the_previous_one_is_garbage_collected() {
        String second = "a".repeat(2);
        fences.recordAcquired("a".repeat(2), new StateFence(1, 0, 0));
        fences.recordAcquired(second, new StateFence(2, 0, 0));
        fences.recordAcquired("a".repeat(2), new StateFence(1, 0, 0));

        System.gc();

        assertThat(fences.fenceOf(second).epoch()).isEqualTo(2);
    }
}
