package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.WorkflowStatus.Phase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** What {@link ClusterKit#settle} waits for and reports when workflows have loops, branches and children. */
class SettleWorkflowGraphsTest {
    private static final Duration DAY = Duration.ofDays(1);

    public record Plan(int count) {}

    public static final class Batch extends Workflow<Batch, Plan> {
        Batch() {
            forEach("rest", plan -> List.of("a", "b", "c", "d"), item -> item, (plan, item) -> pause(DAY))
                    .concurrency(1);
        }
    }

    public static final class Poll extends Workflow<Poll, Plan> {
        Poll() {
            step("rest", plan -> pause(DAY));
            step("count", plan -> nothing()).keep((plan, none) -> new Plan(plan.count() + 1));
            choose("again", plan -> plan.count() < 5 ? "rest" : WorkflowStep.END, "rest", WorkflowStep.END);
        }
    }

    public static final class Review extends Workflow<Review, Plan> {
        public record Approve() implements Request<Review, Void> {}

        Review() {
            waitFor("approval", Approve.class);
        }
    }

    public static final class Purchase extends Workflow<Purchase, Plan> {
        Purchase(Duration deadline) {
            step("review", plan -> child(Review.class, plan)).within(deadline);
        }
    }

    public static final class Checkout extends Workflow<Checkout, Plan> {
        Checkout() {
            parallel("prepare", failingBranch("charge"), failingBranch("ship"));
        }

        private WorkflowStep<Plan, Object> failingBranch(String name) {
            return branch(name, plan -> call(key -> CompletableFuture.failedFuture(new Exception(name + " is down"))));
        }
    }

    private static <W extends Workflow<W, Plan>> ClusterKit start(ClusterKit.Application node, Class<W> type) {
        ClusterKit app = ClusterKit.of(node, 1);
        app.entity(type, "1").await(Workflow.<W, Plan>start(new Plan(0)));
        return app;
    }

    private static <W extends Workflow<W, Plan>> Phase phaseOf(ClusterKit app, Class<W> type) {
        return app.entity(type, "1").await(Workflow.<W, Plan>status()).phase();
    }

    private static ClusterKit.Application purchases(Duration deadline) {
        return ClusterKit.application()
                .entity(Review.class, Review::new)
                .entity(Purchase.class, () -> new Purchase(deadline));
    }

    @Test
    void waits_for_the_pause_of_each_item() {
        try (ClusterKit app = start(ClusterKit.application().entity(Batch.class, Batch::new), Batch.class)) {
            app.settle();

            assertThat(phaseOf(app, Batch.class)).isEqualTo(Phase.DONE);
        }
    }

    @Test
    void waits_for_the_pause_in_each_pass_of_a_loop() {
        try (ClusterKit app = start(ClusterKit.application().entity(Poll.class, Poll::new), Poll.class)) {
            app.settle();

            assertThat(phaseOf(app, Poll.class)).isEqualTo(Phase.DONE);
        }
    }

    @Test
    void waits_for_the_deadline_of_a_parent_whose_child_gets_no_signal() {
        try (ClusterKit app = start(purchases(Duration.ofDays(7)), Purchase.class)) {
            app.settle();

            assertThat(phaseOf(app, Purchase.class)).isEqualTo(Phase.UNDONE);
            assertThat(app.ids(Review.class)).isEmpty();
        }
    }

    @Test
    void reports_that_a_parent_waits_for_a_child_that_waits_for_a_signal() {
        try (ClusterKit app = start(purchases(Duration.ofSeconds(Long.MAX_VALUE)), Purchase.class)) {
            assertThatThrownBy(app::settle)
                    .hasMessageContainingAll(
                            "Purchase [1] waits for its child ",
                            "Review at the step [review]",
                            "Purchase [1], waits for a signal at the step [approval]");
        }
    }

    @Test
    void reports_each_stuck_branch_with_its_own_failure() {
        try (ClusterKit app = start(ClusterKit.application().entity(Checkout.class, Checkout::new), Checkout.class)) {
            assertThatThrownBy(app::settle)
                    .hasMessageContainingAll(
                            "is STUCK at the step [prepare/charge]",
                            "charge is down",
                            "is STUCK at the step [prepare/ship]",
                            "ship is down");
        }
    }
}
