package dev.muster.benchmarks.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.benchmarks.process.Words;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RatesTest {
    @Test
    void each_member_is_measured_by_its_own_time() {
        List<Words> before = List.of(spent(0, 0), spent(1_000_000_000L, 50));
        List<Words> after = List.of(spent(2_000_000_000L, 200), spent(5_000_000_000L, 250));

        Map<String, Double> rates = Rates.between(before, after);

        assertThat(rates)
                .containsEntry("bytes of SWIM", 75.0)
                .containsEntry("bytes", 75.0 * Part.values().length)
                .containsEntry("messages", 75.0)
                .containsEntry("CPU ms", 75.0 / 1e6);
    }

    private static Words spent(long nowNanos, int all) {
        Words words = Words.none().with("now", nowNanos).with("messages", all).with("cpu", all);
        for (Part part : Part.values()) {
            words = words.with(part.name(), all);
        }
        return words;
    }
}
