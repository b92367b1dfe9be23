package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.runtime.admin.AdminJson;
import dev.muster.runtime.view.ViewRows.MemberView;
import java.util.List;
import org.junit.jupiter.api.Test;

class ViewSummaryTest {
    @Test
    void the_figures_are_those_of_the_member_that_runs_the_worker() {
        ViewSummary view =
                combine(member("a").put("building", true), worker("b").put("lagMillis", 40), member("c"));

        assertThat(view)
                .isEqualTo(new ViewSummary(
                        "lots", "f1", "Lot", "ready", 40L, 0L, "b", null, List.of(), List.of("a", "b", "c")));
    }

    @Test
    void without_a_worker_the_lag_and_the_failed_entities_are_unknown() {
        ViewSummary view = combine(member("a"), member("b").put("failure", "a member runs an earlier version"));

        assertThat(view.problems()).containsExactly("has no worker on any reachable member");
        assertThat(view.failure()).isEqualTo("a member runs an earlier version");
        assertThat(view.worker()).isNull();
        assertThat(view.lagMillis()).isNull();
        assertThat(view.failedEntities()).isNull();
    }

    @Test
    void a_failing_worker_is_a_problem_that_does_not_quote_the_failure() {
        ViewSummary view = combine(worker("a"), worker("b").put("failure", "secret"));

        assertThat(view.problems()).containsExactly("has a failing worker");
        assertThat(view.failure()).isEqualTo("secret");
        assertThat(view.failedEntities()).isNull();
    }

    @Test
    void a_lag_or_a_build_is_a_problem_only_beyond_its_limit() {
        ObjectNode atLimits = worker("a").put("lagMillis", 60_000).put("buildingMillis", 600_000);
        ObjectNode beyond = worker("a").put("lagMillis", 60_001).put("buildingMillis", 600_001);

        assertThat(combine(atLimits).problems()).isEmpty();
        assertThat(combine(beyond).problems())
                .containsExactly("lags by more than 60 s", "has been building for more than 10 minutes");
    }

    private static ViewSummary combine(JsonNode... rows) {
        List<ViewSummary> views = ViewSummary.combine(List.of(rows));
        assertThat(views).hasSize(1);
        return views.get(0);
    }

    private static ObjectNode worker(String address) {
        return member(address).put("worker", true);
    }

    private static ObjectNode member(String address) {
        return AdminJson.toTree(new MemberView("lots", "f1", "Lot", false, false, 0, 0, 0, ""))
                .put("member", address);
    }
}
