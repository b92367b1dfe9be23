package dev.muster.runtime.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.muster.runtime.admin.AdminJson;
import dev.muster.runtime.console.SubscriptionReport.Source;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SubscriptionReportTest {
    private SubscriptionReport report;

    @BeforeEach
    void readTwoMembers() throws IOException {
        report = SubscriptionReport.of(new ObjectMapper().readTree("""
                {"missing": [{"member": "c:1"}], "rows": [
                  {"subscribers": {"topic": 5, "watch": 1}, "gaps": {"owner_changed": 2}, "failedPolls": 3},
                  {"kind": "topic", "type": "muster-topic", "id": "secret-topic", "subscribers": 5, "failure": ""},
                  {"kind": "watch", "type": "Order", "id": "secret-id", "subscribers": 1, "failure": ""},
                  {"subscribers": {"topic": 4, "watch": 1}, "gaps": {"owner_changed": 1}, "failedPolls": 4},
                  {"kind": "watch", "type": "Order", "id": "secret-id", "subscribers": 1, "failure": "secret-reason"},
                  {"kind": "topic", "type": "muster-topic", "id": "secret-topic", "subscribers": 4, "failure": ""}
                ]}"""));
    }

    @Test
    void sums_the_totals_of_the_members_and_names_the_missing_ones() {
        assertThat(report.subscribers()).isEqualTo(Map.of("topic", 9L, "watch", 2L));
        assertThat(report.gaps()).isEqualTo(Map.of("owner_changed", 3L));
        assertThat(report.failedPolls()).isEqualTo(7);
        assertThat(report.missing()).containsExactly("c:1");
    }

    @Test
    void merges_sources_across_members_and_lists_failing_ones_first() {
        assertThat(report.sources())
                .containsExactly(
                        new Source("watch", "Order", "secret-id", 2, true, "secret-reason"),
                        new Source("topic", "muster-topic", "secret-topic", 9, false, ""));
    }

    @Test
    void hides_ids_topic_names_and_failure_reasons_without_the_token() {
        assertThat(AdminJson.toJson(report.withoutUserData()))
                .contains("Order", "\"isFailing\":true")
                .doesNotContain("secret");
    }
}
