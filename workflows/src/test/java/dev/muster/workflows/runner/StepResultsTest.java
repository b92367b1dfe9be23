package dev.muster.workflows.runner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.workflows.runner.StepResults.Result;
import org.junit.jupiter.api.Test;

class StepResultsTest {
    private final StepResults results = new StepResults();
    private final Result paid = Result.success("paid");

    @Test
    void the_first_result_of_a_step_wins() {
        results.addIfAbsent("key", paid);
        results.addIfAbsent("key", Result.rejection("", "already paid"));
        results.expectLateResult("key");

        assertThat(results.addLateResult("key", Result.rejection("", "already paid")))
                .isFalse();
        assertThat(results.get("key")).isSameAs(paid);
    }

    @Test
    void a_late_result_is_dropped_once_its_step_has_ended() {
        results.expectLateResult("key");
        results.remove("key");

        assertThat(results.addLateResult("key", paid)).isFalse();
        assertThat(results.get("key")).isNull();
    }

    @Test
    void evicts_the_least_recently_used_result() {
        for (int index = 0; index < StepResults.MAX_ENTRIES; index++) {
            results.addIfAbsent("key " + index, paid);
        }
        results.get("key 0");

        results.addIfAbsent("one more", paid);

        assertThat(results.get("key 0")).isSameAs(paid);
        assertThat(results.get("key 1")).isNull();
    }
}
