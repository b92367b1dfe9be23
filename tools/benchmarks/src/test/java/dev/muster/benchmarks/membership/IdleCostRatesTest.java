package dev.muster.benchmarks.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.benchmarks.process.NamedValues;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class IdleCostRatesTest {
    @Test
    void each_members_rate_uses_its_own_elapsed_time() {
        List<NamedValues> before = List.of(spent(0, 0), spent(1_000_000_000L, 50));
        List<NamedValues> after = List.of(spent(2_000_000_000L, 200), spent(5_000_000_000L, 250));

        Map<String, Double> rates = IdleCostRates.between(before, after);

        assertThat(rates)
                .containsEntry("bytes of SWIM", 75.0)
                .containsEntry("bytes", 75.0 * TrafficCategory.values().length)
                .containsEntry("messages", 75.0)
                .containsEntry("CPU ms", 75.0 / 1e6);
    }

    private static NamedValues spent(long nowNanos, int all) {
        NamedValues params =
                NamedValues.empty().with("now", nowNanos).with("messages", all).with("cpu", all);
        for (TrafficCategory category : TrafficCategory.values()) {
            params = params.with(category.name(), all);
        }
        return params;
    }
}
