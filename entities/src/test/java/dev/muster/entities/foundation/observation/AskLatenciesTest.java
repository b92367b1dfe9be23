package dev.muster.entities.foundation.observation;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AskLatenciesTest {
    private final Observers observers = new Observers(List.of(), thrown -> {});
    private final AskLatencies latencies = new AskLatencies(observers);

    @Test
    void nothing_is_timed_before_the_first_query() {
        assertThat(observers.forEntityType("Cart").startAsk("a", String.class)).isNull();

        assertThat(latencies.latenciesByType()).isEmpty();

        assertThat(observers.forEntityType("Cart").startAsk("a", String.class)).isNotNull();
    }

    @Test
    void the_percentiles_cover_only_the_latest_asks() {
        latencies.latenciesByType();

        for (int millis = 5000; millis > 0; millis--) {
            took(EntityStep.Kind.ASK, millis);
            took(EntityStep.Kind.HANDLE, 1);
        }

        assertThat(latencies.latenciesByType())
                .isEqualTo(Map.of(
                        "Cart", new AskLatencies.LatencyPercentiles(Duration.ofMillis(512), Duration.ofMillis(1014))));
    }

    private void took(EntityStep.Kind kind, long millis) {
        observers.record(
                new EntityStep(kind, "Cart", "a", "Add"),
                EntityStep.Result.SUCCESS,
                millis * 1_000_000,
                StepRecorder.NO_SIZE,
                1);
    }
}
