package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus.Phase;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The smallest cases of the bugs that {@link GeneratedGraphsTest} has found. */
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

    public static final class Expense extends Workflow<Expense, Plan> {
        public record Approve() implements Request<Expense, Void> {}

        Expense(Predicate<Plan> needsApproval) {
            waitFor("approval", Approve.class).when(needsApproval).keep((plan, approve) -> new Plan(1));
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

    private static Node.Builder expenses(Predicate<Plan> needsApproval) {
        return Node.named("shop").entity(Expense.class, () -> new Expense(needsApproval));
    }

    private static Node.Builder rounds(boolean hasFanOut) {
        return Node.named("shop").entity(Rounds.class, () -> new Rounds(hasFanOut));
    }

    private static Node.Builder trials(boolean hasPause) {
        return Node.named("shop").entity(Trial.class, () -> new Trial(hasPause));
    }

    private static List<String> listStuckTrials(ApplicationKit app) {
        String type = app.run().cluster().testNode().typeContextOf(Trial.class).typeName();
        return app.run().cluster().runningNodes().stream()
                .flatMap(node -> node.stuckWorkflows().findByType(type, app.now()).keySet().stream())
                .toList();
    }

    @Test
    void a_fan_out_that_was_skipped_before_any_item_started_has_nothing_to_compensate() {
        try (ApplicationKit app = ApplicationKit.of(Node.named("shop").entity(Shipment.class, Shipment::new), 1)) {
            app.entity(Shipment.class, "1").await(Shipment.start(new Plan(0)));

            Phase phase =
                    app.entity(Shipment.class, "1").await(Shipment.skip("pack")).phase();

            assertThat(phase).isEqualTo(Phase.UNDONE);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "false, 0"})
    void a_signal_that_arrives_while_the_condition_throws_counts_only_if_the_condition_holds(boolean holds, int kept) {
        Node.Builder broken = expenses(plan -> {
            throw new IllegalStateException("broken condition");
        });
        try (ApplicationKit app = ApplicationKit.of(broken, 1)) {
            app.entity(Expense.class, "1").await(Expense.start(new Plan(0)));
            app.entity(Expense.class, "1").await(new Expense.Approve());

            app.switchTo(expenses(plan -> holds));

            assertThat(app.entity(Expense.class, "1")
                            .await(Expense.awaitResult())
                            .plan())
                    .isEqualTo(new Plan(kept));
        }
    }

    @Test
    void an_undo_finishes_once_a_release_restores_the_fan_out_of_a_loop() {
        try (ApplicationKit app = ApplicationKit.of(rounds(true), 1)) {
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
        try (ApplicationKit app = ApplicationKit.of(trials(true), 1)) {
            app.entity(Trial.class, "1").await(Trial.start(new Plan(0)));
            app.switchTo(trials(false));

            app.entity(Trial.class, "1").await(new Trial.Subscribe());

            assertThat(listStuckTrials(app)).containsExactly("1");
        }
    }
}
