package dev.muster.runtime.overload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RefusalWarningsTest {
    private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();

    private final MemoryBudget budget = new MemoryBudget(64 << 10);
    private final RefusalWarnings warnings = new RefusalWarnings(budget, 0);

    @Test
    void a_full_budget_without_refusals_causes_no_warning() {
        budget.charge(MemoryUse.QUEUED, budget.limitBytes());

        assertThat(warnings.poll(0)).isEmpty();
    }

    @Test
    void one_warning_names_each_refused_use_and_the_remedy() {
        budget.recordRefusal(MemoryUse.QUEUED);
        budget.recordRefusal(MemoryUse.QUEUED);
        budget.recordRefusal(MemoryUse.LIVE_UPDATES);

        assertThat(warnings.poll(0).orElseThrow())
                .contains("64 KiB", "2 for [queued]", "muster ctl hot", "1 for [live-updates]", "muster.memory-budget")
                .doesNotContain("[bodies]");
    }

    @Test
    void later_refusals_are_reported_once_after_a_minute() {
        budget.recordRefusal(MemoryUse.QUEUED);
        assertThat(warnings.poll(0)).isPresent();

        budget.recordRefusal(MemoryUse.BODIES);

        assertThat(warnings.poll(MINUTE_NANOS - 1)).isEmpty();
        assertThat(warnings.poll(MINUTE_NANOS).orElseThrow())
                .contains("1 for [bodies]")
                .doesNotContain("[queued]");
        assertThat(warnings.poll(3 * MINUTE_NANOS)).isEmpty();
    }
}
