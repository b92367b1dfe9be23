package dev.muster.benchmarks.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class AudienceTest {
    @Test
    void counts_the_deliveries_of_all_subscribers_but_no_probes() {
        Audience audience = new Audience(3, 0);

        for (Consumer<Tick> subscriber : audience.subscribers()) {
            subscriber.accept(Tick.PROBE);
            subscriber.accept(Tick.PROBE);
            subscriber.accept(tick(1));
            subscriber.accept(tick(3));
        }

        assertThat(audience.awaitReport(3, Duration.ZERO).getInt("deliveries")).isEqualTo(6);
    }

    @Test
    void charges_a_skipped_tick_the_time_until_its_replacement_arrived() {
        Audience audience = new Audience(1, Duration.ofHours(1).toNanos());
        Consumer<Tick> subscriber = audience.subscribers().get(0);

        subscriber.accept(Tick.PROBE);
        subscriber.accept(tick(3));

        NamedValues report = audience.awaitReport(3, Duration.ZERO);
        assertThat(report.getDouble("p50") / 3_600_000).isBetween(0.99, 1.1);
        assertThat(report.getDouble("max") / 3_600_000).isBetween(1.99, 2.1);
    }

    @Test
    void fails_if_one_subscriber_lacks_the_last_tick() {
        Audience audience = new Audience(2, 0);

        audience.subscribers().get(0).accept(tick(1));

        assertThatThrownBy(() -> audience.awaitReport(1, Duration.ZERO)).hasMessageContaining("1 of 2 subscribers");
    }

    @Test
    void fails_if_a_tick_arrives_twice() {
        Audience audience = new Audience(1, 0);

        audience.subscribers().get(0).accept(tick(1));
        audience.subscribers().get(0).accept(tick(1));

        assertThatThrownBy(() -> audience.awaitReport(1, Duration.ZERO)).hasMessageContaining("twice");
    }

    private static Tick tick(long sequence) {
        return new Tick(sequence, System.nanoTime());
    }
}
