package dev.muster.runtime.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.NodeAccess;
import dev.muster.runtime.Profile;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class AdminReportsTest {
    /** A node that the cluster has removed keeps serving its console until its process exits. */
    @Test
    @Tag("slow")
    void a_stopped_node_reports_itself_as_missing_instead_of_failing() {
        AdminReports reports;
        try (Node node = Node.named("reports").port(0).profile(Profile.LOCAL).start()) {
            reports = new AdminReports(
                    NodeAccess.components(node).services(),
                    NodeAccess.components(node).hooks());
        }

        assertThat(List.of(reports.queryStuckWorkflows(), reports.queryOverdueMessages(), reports.querySubscriptions()))
                .allSatisfy(report -> assertThat(report.path("missing")).hasSize(1));
    }
}
