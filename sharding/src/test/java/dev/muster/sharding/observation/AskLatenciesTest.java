package dev.muster.sharding.observation;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AskLatenciesTest {
    private final Observers observers = new Observers();
    private final AskLatencies latencies = new AskLatencies(observers);

    @Test
    void nothing_is_timed_before_somebody_wants_to_know() {
        assertThat(observers.ofType("Cart").ask("a", String.class)).isNull();

        assertThat(latencies.byType()).isEmpty();

        assertThat(observers.ofType("Cart").ask("a", String.class)).isNotNull();
    }

    @Test
    void the_percentiles_are_those_of_the_latest_asks() {
        latencies.byType();

        for (int millis = 5000; millis > 0; millis--) {
            took(Step.Kind.ASK, millis);
            took(Step.Kind.HANDLE, 1);
        }

        assertThat(latencies.byType())
                .isEqualTo(Map.of("Cart", new AskLatencies.Latency(Duration.ofMillis(512), Duration.ofMillis(1014))));
    }

    private void took(Step.Kind kind, long millis) {
        observers.record(
                new Step(kind, "Cart", "a", "Add"), Step.Result.SUCCESS, millis * 1_000_000, Recorder.NO_SIZE, 1);
    }
}
