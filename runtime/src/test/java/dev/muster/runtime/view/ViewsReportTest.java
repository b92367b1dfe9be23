package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.runtime.admin.AdminJson;
import org.junit.jupiter.api.Test;

class ViewsReportTest {
    private final ObjectNode response = JsonNodeFactory.instance.objectNode();

    @Test
    void a_view_with_a_problem_is_listed_first_among_more_views_than_fit() {
        for (int i = 0; i < ViewsReport.MAX_VIEWS; i++) {
            addView("view-" + i);
        }
        addView("last").putArray("problems").add("has 1 failed entity");

        ViewsReport report = ViewsReport.of(response);

        assertThat(report.total()).isEqualTo(ViewsReport.MAX_VIEWS + 1);
        assertThat(report.views()).hasSize(ViewsReport.MAX_VIEWS);
        assertThat(report.views().get(0).name()).isEqualTo("last");
    }

    @Test
    void the_failure_of_a_worker_is_user_data() {
        addView("lots").put("failure", "secret").putArray("problems").add("has a failing worker");

        ViewsReport report = ViewsReport.of(response);

        assertThat(AdminJson.toJson(report)).contains("secret");
        assertThat(AdminJson.toJson(report.withoutUserData()))
                .contains("lots", "has a failing worker")
                .doesNotContain("secret");
    }

    private ObjectNode addView(String name) {
        return response.withArray("rows").addObject().put("name", name);
    }
}
