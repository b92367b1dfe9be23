package dev.muster.workflows.runner;

import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.Request;
import dev.muster.sharding.Sent;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowAction;
import dev.muster.sharding.WorkflowStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Uses the workflow API from outside its package, as an application does. */
class WorkflowApiTest {
    private static final class Payments {
        final Map<String, String> callsByKey = new LinkedHashMap<>();

        CompletionStage<String> charge(String key, long cents) {
            return completedFuture(callsByKey.put(key, "charge " + cents));
        }

        CompletionStage<String> refund(String key, long cents) {
            return completedFuture(callsByKey.put(key, "refund " + cents));
        }
    }

    private record Offer(String order) implements Request<Courier, Void> {}

    private record Confirm(String courier) implements Request<Order, Void> {}

    private record Accept() implements Request<Delivery, Void> {}

    private static final class Courier extends DurableEntity<Courier, String> {
        Courier() {
            super("");
            on(Offer.class, offer -> done());
        }
    }

    private static final class Order extends DurableEntity<Order, String> {
        Order() {
            super("");
            on(Confirm.class, confirm -> done());
        }
    }

    private static final class Delivery extends Workflow<Delivery, Delivery.Plan> {
        record Plan(long cents, boolean isCash, List<String> couriers) {
            String courier() {
                return couriers.get(0);
            }

            boolean hasMoreCouriers() {
                return couriers.size() > 1;
            }

            Plan withNextCourier() {
                return new Plan(cents, isCash, couriers.subList(1, couriers.size()));
            }
        }

        Delivery(Payments payments) {
            step("charge", plan -> call(key -> payments.charge(key, plan.cents())))
                    .when(plan -> !plan.isCash())
                    .undo(plan -> call(key -> payments.refund(key, plan.cents())));
            step("offer", plan -> ask(Courier.class, plan.courier(), new Offer(id())));
            waitFor("accept", Accept.class)
                    .within(ofSeconds(30))
                    .onTimeout("next courier")
                    .next("confirm");
            step("next courier", plan -> plan.hasMoreCouriers() ? nothing() : refuse("no courier"))
                    .keep((plan, none) -> plan.withNextCourier())
                    .next("offer");
            step("confirm", plan -> ask(Order.class, id(), new Confirm(plan.courier())));
        }
    }

    /** Declares members whose names {@link Workflow} uses too, which must not break an existing application. */
    private static final class Namesake extends Workflow<Namesake, Namesake.StartChild> {
        record StartChild(String name) {}

        record Describe() implements Request<Namesake, String> {}

        record AwaitResult() implements Request<Namesake, String> {}

        Namesake() {
            step("child", this::child);
            on(Describe.class, request -> reply(definition()));
            on(AwaitResult.class, request -> reply(choose(signal("a"), branch("b"))));
        }

        private WorkflowAction<Void> child(StartChild plan) {
            return plan.name().isEmpty() ? refuse("no name") : nothing();
        }

        private String definition() {
            return plan().name();
        }

        private static String signal(String name) {
            return "signal " + name;
        }

        private static String branch(String name) {
            return "branch " + name;
        }

        private static String choose(String first, String second) {
            return first + ", " + second;
        }
    }

    private final Payments payments = new Payments();
    private final EntityKit<Delivery> kit = EntityKit.of(() -> new Delivery(payments), "17");

    private void startAndLetTheFirstOfferExpire() {
        kit.ask(Delivery.start(new Delivery.Plan(1800, false, List.of("ann", "bob"))));
        kit.sent().get(0).reply(null);
        kit.advance(ofSeconds(30));
        kit.sent().get(1).reply(null);
    }

    @Test
    void an_order_is_offered_to_one_courier_after_another_until_one_accepts() {
        startAndLetTheFirstOfferExpire();

        kit.ask(new Accept());
        kit.sent().get(2).reply(null);

        assertThat(kit.ask(Delivery.status()).reply().phase()).isEqualTo(WorkflowStatus.Phase.DONE);
        assertThat(kit.sent()).extracting(Sent::id).containsExactly("ann", "bob", "17");
        assertThat(kit.sent().get(2).request()).isEqualTo(new Confirm("bob"));
        assertThat(payments.callsByKey.values()).containsExactly("charge 1800");
    }

    @Test
    void an_order_that_no_courier_accepts_is_refunded_once() {
        startAndLetTheFirstOfferExpire();

        kit.advance(ofSeconds(30));

        assertThat(kit.ask(Delivery.end()).reply().reason()).isEqualTo("no courier");
        assertThat(payments.callsByKey.values()).containsExactly("charge 1800", "refund 1800");
    }

    @Test
    void a_subclass_keeps_its_own_methods_and_requests_of_the_same_names() {
        EntityKit<Namesake> namesake = EntityKit.of(Namesake::new, "n");

        namesake.ask(Namesake.start(new Namesake.StartChild("mine")));

        assertThat(namesake.ask(new Namesake.Describe()).reply()).isEqualTo("mine");
        assertThat(namesake.ask(new Namesake.AwaitResult()).reply()).isEqualTo("signal a, branch b");
        assertThat(namesake.ask(Namesake.awaitResult()).reply().plan().name()).isEqualTo("mine");
    }
}
