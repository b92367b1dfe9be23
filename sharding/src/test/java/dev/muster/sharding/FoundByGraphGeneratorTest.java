package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.WorkflowStatus.Phase;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The smallest cases of the bugs that {@code GeneratedGraphsTest} has found. */
class FoundByGraphGeneratorTest {
    public record Plan(int count) {}

    public static final class Trial extends Workflow<Trial, Plan> {
        public record Subscribe() implements Request<Trial, Void> {}

        Trial(boolean hasPause) {
            if (hasPause) {
                step("try", plan -> pause(Duration.ofDays(30)));
            }
            waitFor("subscription", Subscribe.class);
        }
    }

    public static final class Rounds extends Workflow<Rounds, Plan> {
        Rounds(boolean hasFanOut) {
            if (hasFanOut) {
                forEach("poll", plan -> List.of("a"), item -> item, (plan, item) -> nothing());
            }
            step("rest", plan -> pause(Duration.ofDays(1))).next(hasFanOut ? "poll" : "rest");
        }
    }

    public static final class Shipment extends Workflow<Shipment, Plan> {
        Shipment() {
            forEach("pack", Shipment::failToListItems, item -> item, (plan, item) -> nothing())
                    .undo((plan, item) -> nothing());
            step("send", plan -> refuse("no carrier"));
        }

        private static List<String> failToListItems(Plan plan) {
            throw new IllegalStateException("no items in " + plan);
        }
    }

    private static ClusterKit.Application rounds(boolean hasFanOut) {
        return ClusterKit.application().entity(Rounds.class, () -> new Rounds(hasFanOut));
    }

    private static ClusterKit.Application trials(boolean hasPause) {
        return ClusterKit.application().entity(Trial.class, () -> new Trial(hasPause));
    }

    private static List<String> listStuckTrials(ClusterKit app) {
        String type = app.cluster().testNode().typeContextOf(Trial.class).typeName();
        return app.cluster().runningNodes().stream()
                .flatMap(node -> node.stuckWorkflows().findByType(type, app.now()).keySet().stream())
                .toList();
    }

    @Test
    void a_fan_out_that_was_skipped_before_any_item_started_has_nothing_to_compensate() {
        try (ClusterKit app = ClusterKit.of(ClusterKit.application().entity(Shipment.class, Shipment::new), 1)) {
            app.entity(Shipment.class, "1").await(Shipment.start(new Plan(0)));

            Phase phase =
                    app.entity(Shipment.class, "1").await(Shipment.skip("pack")).phase();

            assertThat(phase).isEqualTo(Phase.UNDONE);
        }
    }

    @Test
    void an_undo_finishes_once_a_release_restores_the_fan_out_of_a_loop() {
        try (ClusterKit app = ClusterKit.of(rounds(true), 1)) {
            app.entity(Rounds.class, "1").await(Rounds.start(new Plan(0)));
            app.switchTo(rounds(false));
            app.entity(Rounds.class, "1").await(Rounds.undo("canceled"));

            app.switchTo(rounds(true));

            assertThat(app.entity(Rounds.class, "1").await(Rounds.end()).phase())
                    .isEqualTo(Phase.UNDONE);
        }
    }

    @Test
    void a_workflow_at_a_removed_step_stays_listed_as_stuck_when_it_stores_a_signal() {
        try (ClusterKit app = ClusterKit.of(trials(true), 1)) {
            app.entity(Trial.class, "1").await(Trial.start(new Plan(0)));
            app.switchTo(trials(false));

            app.entity(Trial.class, "1").await(new Trial.Subscribe());

            assertThat(listStuckTrials(app)).containsExactly("1");
        }
    }
}
