package dev.muster.runtime.source;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.admin.AdminJson;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SourceRowTest {
    private static final PartitionStatus HEALTHY = partition("7", Optional.of(3L), Optional.empty());

    @Test
    void the_lag_is_the_sum_of_the_partitions() {
        SourceRow row = rowOf(HEALTHY, HEALTHY);

        assertThat(row.lag()).isEqualTo(6);
        assertThat(row.problems()).isEmpty();
    }

    @Test
    void a_partition_that_did_not_answer_is_a_problem_and_makes_the_lag_unknown() {
        SourceRow row = rowOf(partition("", Optional.empty(), Optional.of("timed out")), HEALTHY);

        assertThat(row.lag()).isNull();
        assertThat(row.problems()).containsExactly("has no answer from 1 of 2 partitions");
    }

    @Test
    void the_console_shows_the_reason_of_a_stall_only_with_the_token() {
        SourcesReport report =
                SourcesReport.of(List.of(rowOf(HEALTHY, partition("7", Optional.of(1L), Optional.of("secret")))));

        assertThat(AdminJson.toJson(report)).contains("secret");
        assertThat(AdminJson.toJson(report.withoutUserData()))
                .contains("is stalled in 1 of 2 partitions")
                .doesNotContain("secret");
    }

    private static SourceRow rowOf(PartitionStatus... partitions) {
        return SourceRow.of("payments", new SourceStatus(false, Optional.empty(), List.of(partitions)));
    }

    private static PartitionStatus partition(String position, Optional<Long> lag, Optional<String> stall) {
        return new PartitionStatus("0", position, lag, 0, stall, false, 0);
    }
}
