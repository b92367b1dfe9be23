package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how plans of unusual types are stored. */
@Tag("extended")
class WorkflowPlansTest {
    record Basket(List<String> items) {}

    static final class Checkout extends Workflow<Checkout, Basket> {
        Checkout(List<String> bodies) {
            parallel(
                    "both",
                    branch("gift", basket -> call(key -> CompletableFuture.completedFuture(basket.items())))
                            .keep((basket, items) -> {
                                items.add("gift");
                                return new Basket(items);
                            }),
                    branch("charge", basket -> {
                                String body = basket.items().toString();
                                return call(key -> {
                                    bodies.add(body);
                                    return CompletableFuture.failedFuture(new IOException("connection reset"));
                                });
                            })
                            .retry(2, Duration.ofSeconds(1)));
        }
    }

    @Test
    void a_retry_keeps_its_body_if_another_branch_changes_the_plan_in_place() {
        List<String> bodies = new ArrayList<>();
        EntityKit<Checkout> kit = EntityKit.of(() -> new Checkout(bodies), "c");

        kit.ask(Workflow.start(new Basket(new ArrayList<>(List.of("tea")))));
        kit.advance(Duration.ofSeconds(10));

        assertThat(bodies).hasSizeGreaterThan(1).containsOnly("[tea]");
    }

    static final class Discount extends Workflow<Discount, Optional<String>> {
        record Approve() implements Request<Discount, Void> {}

        Discount() {
            acceptSignalsBeforeStart(Duration.ofDays(1));
            waitFor("approval", Approve.class);
        }
    }

    private static Optional<String> finalPlanOf(EntityKit<Discount> kit) {
        return kit.ask(Workflow.<Discount, Optional<String>>awaitResult())
                .reply()
                .plan();
    }

    @Test
    void an_optional_plan_survives_a_restart() {
        EntityKit<Discount> kit = EntityKit.of(Discount::new, "d");
        kit.ask(Workflow.start(Optional.of("coupon")));

        kit.restart();
        kit.ask(new Discount.Approve());

        assertThat(finalPlanOf(kit)).contains("coupon");
    }

    @Test
    void a_workflow_with_an_optional_plan_can_start_after_an_early_signal_and_a_restart() {
        EntityKit<Discount> kit = EntityKit.of(Discount::new, "d");
        kit.ask(new Discount.Approve());

        kit.restart();
        kit.ask(Workflow.start(Optional.of("coupon")));

        assertThat(finalPlanOf(kit)).contains("coupon");
    }

    @Test
    void an_empty_optional_plan_counts_as_a_start() {
        EntityKit<Discount> kit = EntityKit.of(Discount::new, "d");
        kit.ask(Workflow.start(Optional.<String>empty()));

        kit.restart();
        kit.ask(new Discount.Approve());

        assertThat(finalPlanOf(kit)).isEmpty();
    }

    @Test
    void an_optional_plan_that_would_leave_no_room_for_the_steps_is_refused_at_the_start() {
        EntityKit<Discount> kit = EntityKit.of(Discount::new, "d");
        Optional<String> plan = Optional.of("x".repeat((8 << 20) - 20_000));

        assertThatThrownBy(() -> kit.ask(Workflow.start(plan))).hasStackTraceContaining("that can be stored");
    }

    @SuppressWarnings("rawtypes")
    static final class Untyped extends Workflow {}

    @Test
    @SuppressWarnings({"unchecked", "rawtypes"})
    void a_workflow_without_type_arguments_is_refused_by_name() {
        assertThatThrownBy(() -> EntityKit.of((Supplier) Untyped::new, "u"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("Untyped");
    }
}
