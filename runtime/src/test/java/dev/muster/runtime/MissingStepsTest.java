package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus.Phase;
import dev.muster.sharding.cluster.release.ReleaseManager;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class MissingStepsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    static final class Trip extends Workflow<Trip, Trip.Plan> {
        record Plan() {}

        record Approve() implements Request<Trip, Void> {}

        Trip(String name) {
            waitFor(name, Approve.class);
        }
    }

    @Test
    void a_node_reports_missing_workflow_steps_before_any_workflow_is_activated(@TempDir Path data) {
        try (Node node = start(data, "approval")) {
            node.entity(Trip.class, "t").await(Trip.start(new Trip.Plan()));
        }

        try (CapturedLog log = CapturedLog.warningsOf(ReleaseManager.class);
                Node node = start(data, "consent")) {
            await().atMost(PATIENCE).until(() -> !log.messages().isEmpty());

            assertThat(log.messages())
                    .singleElement()
                    .asString()
                    .contains("Trip", "does not have the steps [approval]");
            assertThat(node.entity(Trip.class, "t").await(Trip.status()).phase())
                    .isEqualTo(Phase.STUCK);
        }
    }

    private static Node start(Path data, String step) {
        return Node.named("demo")
                .data(data)
                .entity(
                        Trip.class,
                        () -> new Trip(step),
                        EntitySettings.defaults().withAskTimeout(PATIENCE))
                .start();
    }
}
