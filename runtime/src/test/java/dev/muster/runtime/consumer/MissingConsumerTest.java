package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MissingConsumerTest {
    @Test
    void a_removed_consumer_is_not_reported_as_failing() {
        Consumers consumers = new Consumers(List.of());

        consumers.onShareReport(
                "bills|Order|3",
                new ConsumerShare.StatusReport(
                        false,
                        Optional.empty(),
                        Optional.of("missing"),
                        Optional.empty(),
                        List.of(),
                        Optional.empty()));

        assertThat(consumers.failingSharesByConsumer()).isEmpty();
        assertThat(consumers.lagSecondsByConsumer()).isEmpty();
    }
}
