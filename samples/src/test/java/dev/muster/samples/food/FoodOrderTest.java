package dev.muster.samples.food;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.WorkflowResult;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.WorkflowStatus.Phase;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class FoodOrderTest {
    private static final FoodOrder.Plan BY_CARD = new FoodOrder.Plan(1800, false, List.of("ann", "bob"), "");

    private static final class FakePayments implements Payments {
        final Map<String, Long> charges = new TreeMap<>();
        final Set<String> refunded = new TreeSet<>();
        boolean isDown;

        @Override
        public CompletionStage<Void> charge(String key, long cents) {
            if (isDown) {
                return failedFuture(new ConnectException("connection refused"));
            }
            charges.put(key, cents);
            return completedFuture(null);
        }

        @Override
        public CompletionStage<Void> refund(String key, String chargeKey) {
            refunded.add(chargeKey);
            return completedFuture(null);
        }
    }

    private final FakePayments payments = new FakePayments();

    private static Node.Builder shop(Payments payments) {
        return Node.named("food")
                .entity(FoodOrder.class, () -> new FoodOrder(payments))
                .entity(CourierSearch.class, CourierSearch::new)
                .entity(Courier.class, Courier::new);
    }

    private static WorkflowResult<FoodOrder.Plan> resultOf(ApplicationKit app) {
        app.settle();
        return app.entity(FoodOrder.class, "17").await(FoodOrder.awaitResult());
    }

    @Test
    void the_second_courier_gets_the_order_when_the_first_does_not_answer() {
        try (ApplicationKit app = ApplicationKit.of(shop(payments), 1)) {
            app.entity(FoodOrder.class, "17").await(FoodOrder.start(BY_CARD));
            app.advance(Duration.ofSeconds(40));

            app.entity(Courier.class, "bob").await(new Courier.AcceptOffer());

            assertThat(resultOf(app).plan().courier()).isEqualTo("bob");
            assertThat(app.state(Courier.class, "bob")).isEqualTo(new Courier.State("", List.of("17")));
            assertThat(payments.charges.values()).containsExactly(1800L);
            assertThat(payments.refunded).isEmpty();
            assertThat(app.ids(CourierSearch.class)).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void the_card_is_refunded_when_no_courier_accepts() {
        try (ApplicationKit app = ApplicationKit.of(shop(payments), 1)) {
            app.entity(FoodOrder.class, "17").await(FoodOrder.start(BY_CARD));

            WorkflowStatus status = resultOf(app).status();

            assertThat(status.phase()).isEqualTo(Phase.UNDONE);
            assertThat(status.reason()).isEqualTo("[prepare/courier] no courier");
            assertThat(payments.refunded).hasSize(1).isEqualTo(payments.charges.keySet());
        }
    }

    @Test
    void a_cash_order_is_neither_charged_nor_refunded() {
        try (ApplicationKit app = ApplicationKit.of(shop(payments), 1)) {
            app.entity(FoodOrder.class, "17")
                    .await(FoodOrder.start(new FoodOrder.Plan(1800, true, List.of("ann"), "")));

            assertThat(resultOf(app).status().phase()).isEqualTo(Phase.UNDONE);
            assertThat(payments.charges).isEmpty();
            assertThat(payments.refunded).isEmpty();
        }
    }

    @Test
    void a_payment_outage_stops_the_search_before_the_second_offer() {
        payments.isDown = true;
        try (ApplicationKit app = ApplicationKit.of(shop(payments), 1)) {
            app.entity(FoodOrder.class, "17").await(FoodOrder.start(BY_CARD));

            assertThat(resultOf(app).status().detail()).contains("prepare/charge", "connection refused");
            assertThat(app.ids(Courier.class)).containsExactly("ann");
            assertThat(payments.refunded).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    @SuppressWarnings("FutureReturnValueIgnored") // settle() waits for the replies.
    void under_faults_an_order_is_either_paid_and_assigned_or_neither() {
        Set<Phase> outcomes = new TreeSet<>();

        ApplicationKit.explore(40, FakePayments::new, FoodOrderTest::shop, (service, app) -> {
            app.entity(FoodOrder.class, "17").await(FoodOrder.start(BY_CARD));
            app.injectFaults();
            app.advance(Duration.ofSeconds(app.random().nextInt(90)));
            app.entity(Courier.class, "ann").once("accept").ask(new Courier.AcceptOffer());

            Phase phase = resultOf(app).status().phase();

            int expected = phase == Phase.DONE ? 1 : 0;
            assertThat(service.charges.size() - service.refunded.size()).isEqualTo(expected);
            assertThat(((Courier.State) app.state(Courier.class, "ann")).orders())
                    .hasSize(expected);
            outcomes.add(phase);
        });

        assertThat(outcomes).containsExactly(Phase.DONE, Phase.UNDONE);
    }
}
