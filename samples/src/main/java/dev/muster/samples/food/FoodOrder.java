package dev.muster.samples.food;

import dev.muster.sharding.Workflow;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;

/** Charges the card while it looks for a courier. If either fails, the other is reversed. */
public final class FoodOrder extends Workflow<FoodOrder, FoodOrder.Plan> {
    public record Plan(long cents, boolean isCash, List<String> couriers, String courier) {}

    public FoodOrder(Payments payments) {
        parallel(
                "prepare",
                branch("charge", plan -> call(key -> payments.charge(key, plan.cents())))
                        .when(plan -> !plan.isCash())
                        .retry(3, Duration.ofSeconds(5))
                        .noEffectOn(ConnectException.class)
                        .undoWith((plan, why) -> call(key -> payments.refund(key, why.originalKey()))),
                branch("courier", plan -> child(CourierSearch.class, new CourierSearch.Plan(plan.couriers())))
                        .keep((plan, found) ->
                                new Plan(plan.cents(), plan.isCash(), plan.couriers(), found.current())));
        step("confirm", plan -> ask(Courier.class, plan.courier(), new Courier.Assign(id())));
    }
}
