package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.muster.runtime.health.Metric;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStep;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
class FailuresWithoutCallerTest {
    private final CapturedLog log = new CapturedLog("dev.muster", Level.WARN);

    static final class Cart extends DurableEntity<Cart, Integer> {
        record Reprice() implements Request<Cart, Integer> {}

        record Pay() implements Request<Cart, Void> {}

        record PayBy(String way) implements Request<Cart, Void> {}

        Cart() {
            super(0);
            on(Reprice.class, reprice -> save(state() + 1).thenReply(count -> count));
            on(Pay.class, pay -> reject("no money"));
            on(PayBy.class, request -> payBy(request.way()));
        }

        private Effect<Void> payBy(String way) {
            switch (way) {
                case "tell" -> entity(Cart.class, "other").tell(new Pay());
                case "timer" -> timers().after("pay", Duration.ofSeconds(1), new Pay());
                case "pipe" -> pipe(CompletableFuture.completedFuture(1), result -> new Pay());
                case "reminder" -> {
                    return save(1).remind("pay", Duration.ofSeconds(1), new Pay())
                            .thenDone();
                }
                case "outbox" -> {
                    return save(1).thenSend(entity(Cart.class, "other"), new Pay())
                            .thenDone();
                }
                case "workflow" -> entity(Payment.class, "p").tell(Payment.run(0));
                case "child" -> entity(Payment.class, "p").tell(Payment.start(1));
                default -> throw new AssertionError(way);
            }
            return done();
        }
    }

    static final class Payment extends Workflow<Payment, Integer> {
        Payment() {
            step("wait", depth -> pause(Duration.ofSeconds(1)));
            step("delegate", depth -> child(Payment.class, depth - 1)).when(depth -> depth > 0);
            step("pay", depth -> ask(Cart.class, "c", new Cart.Pay()));
        }
    }

    /** The manual's example. */
    static final class Repricing extends Workflow<Repricing, Repricing.Plan> {
        record Plan(List<String> carts, Optional<String> cursor) {} // Both are empty at the start.

        private final EntityContext<Repricing> context = EntityContext.of(this);

        Repricing() {
            step("list", plan -> callBlocking(key -> nextPage(plan)))
                    .keep((plan, page) -> new Plan(page.ids(), page.next()));
            forEach("reprice", Plan::carts, id -> id, (plan, id) -> ask(Cart.class, id, new Cart.Reprice()));
            choose("more", plan -> plan.cursor().isPresent() ? "list" : WorkflowStep.END, "list", WorkflowStep.END);
        }

        private EntityIds.Page nextPage(Plan plan) {
            EntityIds ids = context.ids(Cart.class);
            return plan.cursor().map(ids::after).orElse(ids).page(100);
        }
    }

    private static Node.Builder shop() {
        return Node.named("shop")
                .entity(Cart.class, Cart::new)
                .entity(Payment.class, Payment::new)
                .entity(Repricing.class, Repricing::new);
    }

    @AfterEach
    void closeLog() {
        log.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"tell", "timer", "pipe", "reminder", "outbox", "workflow", "child"})
    void a_rejection_without_a_caller_is_logged_once(String way) {
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            app.entity(Cart.class, "c").await(new Cart.PayBy(way));
            app.advance(Duration.ofMinutes(1));

            assertThat(log.messages()).singleElement().asString().contains("no money");
        }
    }

    @Test
    void awaited_failures_requested_undos_and_needless_retries_are_not_logged() {
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            assertThatThrownBy(() -> app.entity(Payment.class, "a").await(Payment.run(1)))
                    .hasMessageContaining("no money");
            app.entity(Payment.class, "a").tell(Payment.retry());
            app.entity(Payment.class, "b").await(Payment.start(0));
            app.entity(Payment.class, "b").await(Payment.undo("canceled"));
            app.advance(Duration.ofMinutes(1));

            assertThat(log.messages()).isEmpty();
        }
    }

    @Test
    void every_rejected_stored_message_is_logged() {
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            IntStream.range(0, 30).forEach(i -> app.entity(Cart.class, "c").await(new Cart.PayBy("outbox")));
            app.advance(Duration.ofSeconds(30));

            assertThat(log.messages()).hasSize(30);
        }
    }

    @Test
    void a_flood_is_logged_ten_times_a_minute() {
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            for (int minute = 0; minute < 2; minute++) {
                IntStream.range(0, 50).forEach(i -> app.entity(Cart.class, "c").tell(new Cart.Pay()));
                app.advance(Duration.ofSeconds(61));
            }

            assertThat(log.messages()).hasSize(20);
        }
    }

    @Test
    @Tag("real-time")
    void a_node_counts_the_failures_that_it_no_longer_logs(@TempDir Path data) {
        try (Node node = shop().port(0).data(data).start()) {
            for (int i = 0; i < 15; i++) {
                node.entity(Cart.class, "c").tell(new Cart.Pay());
                node.entity(Payment.class, "p" + i).tell(Payment.start(0));
            }

            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(node.metrics())
                            .extracting(Metric::name, Metric::values)
                            .contains(
                                    tuple("muster_entity_unhandled_rejections_total", Map.of("", 15.0)),
                                    tuple("muster_workflows_failed_total", Map.of("Payment", 15.0, "Repricing", 0.0))));
            assertThat(log.messages())
                    .filteredOn(line -> line.contains("no money"))
                    .hasSize(20);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1001})
    void the_nightly_job_visits_each_cart_once(int count) {
        Node.Builder nightly = shop().schedule(CronSchedule.of(
                "nightly",
                "0 3 * * *",
                ZoneOffset.UTC,
                Repricing.class,
                night -> night.toLocalDate().toString(),
                night -> Repricing.start(new Repricing.Plan(List.of(), Optional.empty()))));
        try (ApplicationKit app = ApplicationKit.of(nightly, 1)) {
            IntStream.range(0, count)
                    .forEach(i -> app.entity(Cart.class, "c" + i).await(new Cart.Reprice()));

            app.advance(Duration.ofDays(1));

            assertThat(IntStream.range(0, count))
                    .allMatch(i -> app.entity(Cart.class, "c" + i).await(new Cart.Reprice()) == 3);
            assertThat(log.messages()).isEmpty();
        }
    }
}
