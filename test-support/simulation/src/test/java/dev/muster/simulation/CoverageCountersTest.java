package dev.muster.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class CoverageCountersTest {
    @Test
    void lists_the_events_that_never_occurred_in_declaration_order() {
        CoverageCounters coverage = CoverageCounters.of("refuted", "indirect-ack-saved", "nack");

        coverage.increment("indirect-ack-saved");
        coverage.increment("indirect-ack-saved");

        assertThat(coverage.namesNeverHit()).containsExactly("refuted", "nack");
        assertThat(coverage.count("indirect-ack-saved")).isEqualTo(2);
        assertThat(coverage).hasToString("refuted 0\nindirect-ack-saved 2\nnack 0\n");
    }

    @Test
    void adds_up_the_counts_of_several_runs() {
        CoverageCounters all = CoverageCounters.of("one", "other");
        CoverageCounters run = CoverageCounters.of("other");
        run.increment("other");

        all.addAll(run);
        all.addAll(run);

        assertThat(all.count("other")).isEqualTo(2);
        assertThat(all.namesNeverHit()).containsExactly("one");
    }

    @Test
    void rejects_an_undeclared_name() {
        CoverageCounters coverage = CoverageCounters.of("refuted");

        assertThatThrownBy(() -> coverage.increment("refutd"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("Unknown coverage counter [refutd]; expected one of [refuted]");
        assertThatThrownBy(() -> CoverageCounters.of("twice", "twice")).isInstanceOf(IllegalArgumentException.class);
    }
}
