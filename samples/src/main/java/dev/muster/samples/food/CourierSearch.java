package dev.muster.samples.food;

import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStep;
import java.time.Duration;
import java.util.List;

/** Offers a delivery to one courier after another, for 30 seconds each. */
public final class CourierSearch extends Workflow<CourierSearch, CourierSearch.Plan> {
    public record Plan(List<String> couriers) {
        String current() {
            return couriers.get(0);
        }
    }

    public record Accept(String courier) implements Request<CourierSearch, Void> {}

    public CourierSearch() {
        step(
                "offer",
                plan -> plan.couriers().isEmpty()
                        ? refuse("no courier")
                        : ask(Courier.class, plan.current(), new Courier.Offer(id())));
        waitFor("accept", Accept.class)
                .keep((plan, accept) -> new Plan(List.of(accept.courier())))
                .within(Duration.ofSeconds(30))
                .onTimeout("next courier")
                .next(WorkflowStep.END);
        step("next courier", plan -> nothing())
                .keep((plan, none) -> new Plan(plan.couriers().stream().skip(1).toList()))
                .next("offer");
    }
}
