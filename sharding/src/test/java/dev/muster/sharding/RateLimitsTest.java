package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.WorkflowStatus.Phase;
import dev.muster.workflows.limit.RateLimiter;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
class RateLimitsTest {
    private static final RateLimit FIVE_A_SECOND = RateLimit.perSecond("provider", 5);
    private static final RateLimit TWO_A_SECOND = RateLimit.perSecond("provider", 2);
    private static final RateLimit ONE_A_DAY = new RateLimit("provider", 1, Duration.ofDays(1));
    private static final RateLimit ONE_A_MINUTE = RateLimit.perMinute("provider", 1);

    private final List<Call> calls = new ArrayList<>();
    private Function<String, CompletionStage<String>> provider = CompletableFuture::completedFuture;
    private ClusterKit app;

    private record Call(String order, Instant at) {}

    record Plan(String order) {}

    final class Payment extends Workflow<Payment, Plan> {
        Payment(Consumer<WorkflowStep<Plan, String>> options) {
            options.accept(step("charge", plan -> call(key -> callProvider(plan.order()))));
        }

        Payment(RateLimit limit) {
            step("charge", plan -> call(key -> callProvider(plan.order())))
                    .limit(limit)
                    .undo(plan -> call(key -> callProvider("refund")))
                    .undoEvenIfUnknown();
        }
    }

    final class Refund extends Workflow<Refund, Plan> {
        Refund(RateLimit limit) {
            forEach(
                            "charge",
                            plan -> List.of("a", "b", "c"),
                            item -> item,
                            (plan, item) -> call(key -> callProvider(item)))
                    .limit(limit)
                    .undo((plan, item) -> call(key -> callProvider("refund")))
                    .limitUndo(limit);
            step("ship", plan -> refuse("sold out"));
        }
    }

    final class Shipment extends Workflow<Shipment, Plan> {
        Shipment() {
            forEach("ship", plan -> List.of("a", "b"), item -> item, (plan, item) -> call(key -> callProvider(item)))
                    .limit(TWO_A_SECOND)
                    .concurrency(2)
                    .undo((plan, item) -> call(key -> callProvider("return " + item)))
                    .undoEvenIfUnknown();
        }
    }

    final class Basket extends Workflow<Basket, Plan> {
        Basket(RateLimit limit) {
            this(limit, List.of("a", "b", "c"));
        }

        Basket(RateLimit limit, List<String> items) {
            forEach(
                            "charge",
                            plan -> items,
                            item -> item,
                            (plan, item) -> item.equals("free") ? nothing() : call(key -> callProvider(item)))
                    .limit(limit)
                    .undo((plan, item) -> call(key -> callProvider("refund")))
                    .within(Duration.ofSeconds(10));
        }
    }

    /** Has more items than it runs at a time, and runs each in a child. */
    static final class Wholesale extends Workflow<Wholesale, Plan> {
        Wholesale() {
            forEach("order", plan -> orders(25), item -> item, (plan, item) -> child(Payment.class, plan))
                    .within(Duration.ofMinutes(1));
        }
    }

    final class Newsletter extends Workflow<Newsletter, Plan> {
        Newsletter(int items, int concurrency, Duration deadline) {
            forEach(
                            "send",
                            plan -> orders(items),
                            item -> item,
                            (plan, item) -> call(key -> callProvider(plan.order())))
                    .concurrency(concurrency)
                    .limit(FIVE_A_SECOND)
                    .within(deadline);
        }
    }

    final class Poller extends Workflow<Poller, Plan> {
        Poller() {
            step("poll", plan -> call(key -> callProvider(plan.order()))).limit(FIVE_A_SECOND);
            choose("again", plan -> "poll", "poll");
        }
    }

    static final class Misplaced extends Workflow<Misplaced, Plan> {
        Misplaced() {
            step("ask", plan -> ask(Misplaced.class, "other", Misplaced.status()))
                    .limit(FIVE_A_SECOND);
        }
    }

    @AfterEach
    void close() {
        if (app != null) {
            app.close();
        }
    }

    @Test
    void calls_are_made_in_order_at_nearly_the_full_rate() {
        run(step -> step.limit(FIVE_A_SECOND));

        start(60);
        app.settle();

        assertThat(calls).extracting(Call::order).containsExactlyElementsOf(orders(60));
        assertWithin(FIVE_A_SECOND);
        assertThat(between(0, 59)).isLessThan(Duration.ofMillis(12_500));
    }

    @Test
    void the_first_call_under_an_idle_limit_does_not_wait() {
        run(step -> step.limit(RateLimit.perHour("provider", 1)));
        start(1);
        app.advance(Duration.ofHours(2));
        app.restart();

        ask("later", Payment.start(new Plan("later")));
        app.advance(Duration.ofMillis(500));

        assertThat(calls).extracting(Call::order).containsExactly("0", "later");
    }

    @Test
    void a_waiting_workflow_shows_its_limit_and_is_not_stuck() {
        run(step -> step.limit(ONE_A_MINUTE));

        start(3);
        app.advance(Duration.ofSeconds(1));

        assertThat(status("2").phase()).isEqualTo(Phase.WAITING);
        assertThat(status("2").detail()).isEqualTo("waiting for the rate limit [provider]");
        assertThat(ask("2", Payment.describeRun()).waitingFor())
                .isEqualTo("the turn of [charge] under the rate limit [provider]");
    }

    @Test
    void waiting_survives_passivation_and_uses_neither_an_attempt_nor_its_timeout() {
        run(step -> step.limit(ONE_A_MINUTE).retry(1, Duration.ofSeconds(1)));

        start(10);
        app.settle();

        assertThat(orders(10)).allMatch(order -> status(order).phase() == Phase.DONE);
        assertThat(calls).hasSize(10);
    }

    @Test
    void retries_after_an_outage_keep_the_limit() {
        provider = order -> CompletableFuture.failedFuture(new IOException("connection reset"));
        run(step -> step.limit(FIVE_A_SECOND).retry(2, Duration.ofMillis(10)));
        start(30);
        app.advance(Duration.ofSeconds(30));

        provider = CompletableFuture::completedFuture;
        app.settle();

        assertThat(calls).hasSizeGreaterThan(120);
        assertWithin(FIVE_A_SECOND);
    }

    @Test
    void items_and_their_compensations_share_the_limit() {
        app = ClusterKit.of(ClusterKit.application().entity(Refund.class, () -> new Refund(ONE_A_MINUTE)), 1);

        app.await(app.entity(Refund.class, "a").ask(Refund.start(new Plan("a"))));
        app.advance(Duration.ofSeconds(5));
        WorkflowStatus waiting = app.await(app.entity(Refund.class, "a").ask(Refund.status()));
        app.settle();

        assertThat(waiting.phase()).isEqualTo(Phase.WAITING);
        assertThat(calls).extracting(Call::order).containsExactly("a", "b", "c", "refund", "refund", "refund");
        assertWithin(ONE_A_MINUTE);
    }

    @Test
    void a_restart_causes_no_burst() {
        run(step -> step.limit(FIVE_A_SECOND));
        start(40);

        for (int restart = 0; restart < 3; restart++) {
            app.advance(Duration.ofMillis(4300));
            app.restart();
        }
        app.settle();

        assertThat(calls).extracting(Call::order).containsAll(orders(40));
        assertWithin(FIVE_A_SECOND);
    }

    @Test
    void a_short_queue_is_woken_after_a_move() {
        run(step -> step.limit(FIVE_A_SECOND));
        start(50);
        app.advance(Duration.ofSeconds(2));

        app.cluster().runningNodes().stream()
                .flatMap(node -> node.findActivation(RateLimiter.TYPE_NAME, "provider").stream())
                .findFirst()
                .orElseThrow()
                .requestPassivation();
        app.advance(Duration.ofMillis(100));
        ask("later", Payment.start(new Plan("later")));
        app.settle();

        assertThat(calls).extracting(Call::order).hasSize(51).endsWith("later");
    }

    @Test
    void a_limit_whose_owner_restarts_within_every_interval_still_makes_its_calls() {
        run(step -> step.limit(ONE_A_DAY));
        start(3);

        for (int restart = 0; restart < 3; restart++) {
            app.advance(Duration.ofHours(20));
            app.restart();
        }

        assertThat(calls).hasSize(3);
        assertWithin(ONE_A_DAY);
    }

    @Test
    void quiet_time_after_a_restart_counts_toward_the_rest() {
        run(step -> step.limit(ONE_A_DAY));
        start(1);
        app.advance(Duration.ofSeconds(1));
        app.restart();
        app.advance(Duration.ofHours(25));

        ask("later", Payment.start(new Plan("later")));
        app.advance(Duration.ofSeconds(1));

        assertThat(calls).extracting(Call::order).containsExactly("0", "later");
    }

    @Test
    void an_old_rate_lapses_although_its_owner_keeps_restarting() {
        run(step -> step.limit(new RateLimit("provider", 24, Duration.ofDays(1))));
        ask("old", Payment.start(new Plan("old")));
        app.advance(Duration.ofSeconds(1));
        app.switchTo(release(step -> step.limit(FIVE_A_SECOND)));

        for (String order : List.of("first day", "second day")) {
            ask(order, Payment.start(new Plan(order)));
            app.advance(Duration.ofHours(20));
            app.restart();
        }
        start(5);
        app.advance(Duration.ofSeconds(10));

        assertThat(calls).extracting(Call::order).containsAll(orders(5));
    }

    @Test
    void calls_that_have_moved_up_the_queue_do_not_wait_for_their_old_turns_after_a_restart() {
        run(step -> step.limit(ONE_A_MINUTE));
        start(42);
        app.advance(Duration.ofSeconds(1));
        orders(40).stream().skip(1).forEach(order -> ask(order, Payment.undo("canceled")));
        app.advance(Duration.ofSeconds(1));

        app.restart();
        app.advance(Duration.ofMinutes(7));

        assertThat(calls).extracting(Call::order).containsExactlyInAnyOrder("0", "40", "41");
    }

    @Test
    void calls_that_are_canceled_after_a_restart_waste_no_turns() {
        run(step -> step.limit(ONE_A_MINUTE));
        start(42);
        app.advance(Duration.ofSeconds(10));
        app.restart();

        orders(40).stream().skip(1).forEach(order -> ask(order, Payment.undo("canceled")));
        app.advance(Duration.ofMinutes(3));

        assertThat(calls).extracting(Call::order).containsExactly("0", "40", "41");
    }

    @ParameterizedTest
    @EnumSource(names = {"CRASH", "LOST_LEASE", "FULL_RESTART"})
    void a_call_that_never_had_its_turn_can_be_canceled_after_a_failure(InjectedFault fault) {
        run(step -> step.limit(RateLimit.perSecond("provider", 20)));
        start(150);
        app.injectFaults(fault);
        app.advance(Duration.ofSeconds(3));
        app.stopFaults();
        long faults = app.cluster().faults().injected().size();

        List<String> canceled = new ArrayList<>();
        for (String order : orders(150)) {
            boolean isAcknowledged = app.await(app.entity(Payment.class, order)
                    .ask(Payment.undo("canceled"))
                    .handle((status, failure) -> failure == null));
            if (isAcknowledged && calls.stream().noneMatch(call -> call.order().equals(order))) {
                canceled.add(order);
            }
        }
        app.settle();

        assertThat(faults).isPositive();
        assertThat(canceled).isNotEmpty();
        assertThat(calls)
                .filteredOn(call -> canceled.contains(call.order()))
                .as("only a call whose permit had just been stored")
                .hasSizeLessThanOrEqualTo((int) faults);
    }

    @Test
    void the_children_of_the_oldest_workflows_go_first_even_if_they_need_a_retry() {
        provider = order -> calls.size() % 10 == 0
                ? CompletableFuture.failedFuture(new CallHadNoEffect("unavailable"))
                : CompletableFuture.completedFuture(order);
        app = ClusterKit.of(
                release(step -> step.limit(FIVE_A_SECOND).retry(10, Duration.ofMillis(100)))
                        .entity(Wholesale.class, Wholesale::new),
                1);

        orders(20).forEach(order -> app.entity(Wholesale.class, order).await(Wholesale.start(new Plan(order))));
        app.settle();

        assertThat(orders(9))
                .allSatisfy(order -> assertThat(app.entity(Wholesale.class, order)
                                .await(Wholesale.status())
                                .phase())
                        .isEqualTo(Phase.DONE));
    }

    @Test
    void large_workflows_under_a_deadline_finish_one_after_another() {
        app = ClusterKit.of(
                ClusterKit.application().entity(Newsletter.class, () -> new Newsletter(40, 1, Duration.ofMinutes(2))),
                1);

        orders(24).forEach(order -> app.entity(Newsletter.class, order).await(Newsletter.start(new Plan(order))));
        app.settle();

        assertThat(orders(14))
                .allMatch(order -> app.entity(Newsletter.class, order)
                                .await(Newsletter.status())
                                .phase()
                        == Phase.DONE);
    }

    @Test
    void bursts_are_served_in_order_again_after_an_overload() {
        provider = order -> calls.size() == 1
                ? CompletableFuture.failedFuture(new RetryAfter(Duration.ofSeconds(14)))
                : CompletableFuture.completedFuture(order);
        run(step -> step.limit(FIVE_A_SECOND).within(Duration.ofSeconds(12)));
        List<String> lastBurst = new ArrayList<>();

        for (int tick = 0; tick < 240; tick++) {
            for (int burst = tick % 60 == 0 ? 40 : 0; burst >= 0; burst--) {
                String order = tick + "/" + burst;
                app.entity(Payment.class, order).tell(Payment.start(new Plan(order)));
                lastBurst.addAll(tick == 180 ? List.of(order) : List.of());
            }
            app.advance(Duration.ofMillis(400));
        }

        assertThat(status("0/1").phase()).isEqualTo(Phase.UNDONE);
        assertThat(lastBurst).allMatch(order -> status(order).phase() == Phase.DONE);
    }

    @Test
    void large_batches_without_a_deadline_let_other_workflows_through() {
        app = ClusterKit.of(
                release(step -> step.limit(FIVE_A_SECOND).within(Duration.ofSeconds(10)))
                        .entity(Newsletter.class, () -> new Newsletter(200, 10, Duration.ofSeconds(Long.MAX_VALUE))),
                1);
        orders(3).forEach(id -> app.entity(Newsletter.class, id).await(Newsletter.start(new Plan("news"))));
        app.advance(Duration.ofSeconds(20));

        for (String order : orders(10)) {
            app.advance(Duration.ofSeconds(5));
            ask(order, Payment.start(new Plan(order)));
        }
        app.settle();

        assertThat(orders(10)).allMatch(order -> status(order).phase() == Phase.DONE);
    }

    @Test
    void an_overload_ends_beside_work_that_keeps_the_limit_busy() {
        app = ClusterKit.of(
                release(step -> step.limit(FIVE_A_SECOND).within(Duration.ofSeconds(10)))
                        .entity(Poller.class, Poller::new),
                1);
        provider = order -> calls.size() == 1
                ? CompletableFuture.failedFuture(new RetryAfter(Duration.ofSeconds(15)))
                : CompletableFuture.completedFuture(order);
        orders(10).forEach(order -> app.entity(Poller.class, order).await(Poller.start(new Plan("poll"))));

        for (String order : orders(20)) {
            ask(order, Payment.start(new Plan(order)));
            app.advance(Duration.ofSeconds(4));
        }

        assertThat(status("0").phase()).isEqualTo(Phase.UNDONE);
        assertThat(orders(20).subList(5, 20)).allMatch(order -> status(order).phase() == Phase.DONE);
    }

    @Test
    void endless_loops_do_not_take_every_turn() {
        app = ClusterKit.of(release(step -> step.limit(FIVE_A_SECOND)).entity(Poller.class, Poller::new), 1);
        orders(10).forEach(order -> app.entity(Poller.class, order).await(Poller.start(new Plan("poll"))));
        app.advance(Duration.ofSeconds(5));

        start(1);
        app.advance(Duration.ofSeconds(5));

        assertThat(status("0").phase()).isEqualTo(Phase.DONE);
    }

    @Test
    void calls_that_always_fail_do_not_take_every_turn() {
        provider = order -> order.equals("healthy")
                ? CompletableFuture.completedFuture(order)
                : CompletableFuture.failedFuture(new IOException("internal error"));
        run(step -> step.limit(RateLimit.perHour("provider", 2)));
        start(4);
        app.advance(Duration.ofHours(3));

        ask("healthy", Payment.start(new Plan("healthy")));
        app.advance(Duration.ofHours(3));

        assertThat(status("healthy").phase()).isEqualTo(Phase.DONE);
    }

    @ParameterizedTest
    @ValueSource(longs = {8, 10})
    void a_call_whose_workflow_has_moved_during_its_wait_can_still_be_canceled(long seed) {
        app = ClusterKit.of(
                ClusterKit.application().entity(Payment.class, () -> new Payment(step -> step.limit(FIVE_A_SECOND))),
                seed);
        app.injectFaults(InjectedFault.HAND_OFF);
        start(60);
        app.advance(Duration.ofSeconds(3));
        app.stopFaults();

        List<String> canceled = new ArrayList<>();
        for (String order : orders(60)) {
            app.await(app.entity(Payment.class, order)
                    .ask(Payment.undo("canceled"))
                    .exceptionally(alreadyDone -> null));
            if (calls.stream().noneMatch(call -> call.order().equals(order))) {
                canceled.add(order);
            }
        }
        app.settle();

        assertThat(calls).extracting(Call::order).doesNotContainAnyElementsOf(canceled);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void items_whose_workflow_has_moved_during_their_wait_can_still_be_canceled(long seed) {
        app = ClusterKit.of(ClusterKit.application().entity(Basket.class, () -> new Basket(FIVE_A_SECOND)), seed);
        app.injectFaults(InjectedFault.HAND_OFF);
        orders(20).forEach(order -> app.entity(Basket.class, order).tell(Basket.start(new Plan(order))));
        app.advance(Duration.ofSeconds(3));
        app.stopFaults();

        orders(20)
                .forEach(order -> app.await(app.entity(Basket.class, order)
                        .ask(Basket.undo("canceled"))
                        .exceptionally(alreadyDone -> null)));
        int undoneAt = calls.size();
        app.settle();

        assertThat(calls.subList(undoneAt, calls.size()))
                .extracting(Call::order)
                .doesNotContain("a", "b", "c");
    }

    @Test
    void an_undo_does_not_compensate_a_call_whose_turn_is_about_to_come() {
        app = ClusterKit.of(ClusterKit.application().entity(Payment.class, () -> new Payment(TWO_A_SECOND)), 1);
        start(2);

        WorkflowStatus status = ask("1", Payment.undo("canceled"));
        app.settle();

        assertThat(status.phase()).isEqualTo(Phase.UNDONE);
        assertThat(calls).extracting(Call::order).containsExactly("0");
    }

    @Test
    void an_undo_does_not_compensate_an_item_whose_turn_is_about_to_come() {
        app = ClusterKit.of(ClusterKit.application().entity(Shipment.class, Shipment::new), 1);
        app.await(app.entity(Shipment.class, "a").ask(Shipment.start(new Plan("a"))));
        app.advance(Duration.ofMillis(200));

        app.await(app.entity(Shipment.class, "a").ask(Shipment.undo("canceled")));
        app.settle();

        assertThat(calls).extracting(Call::order).containsExactly("a", "return a");
    }

    @Test
    void a_call_whose_turn_is_about_to_come_can_be_skipped() {
        run(step -> step.limit(TWO_A_SECOND));
        start(2);

        WorkflowStatus status = ask("1", Payment.skip("charge"));
        app.settle();

        assertThat(status.phase()).isEqualTo(Phase.DONE);
        assertThat(calls).extracting(Call::order).containsExactly("0");
    }

    @Test
    void an_undo_ends_the_wait_and_gives_the_turn_to_the_next_call() {
        run(step -> step.limit(ONE_A_MINUTE));
        start(10);
        app.advance(Duration.ofSeconds(1));

        List<WorkflowStatus> undone = orders(9).stream()
                .skip(1)
                .map(order -> ask(order, Payment.undo("canceled")))
                .toList();
        app.settle();

        assertThat(undone).extracting(WorkflowStatus::phase).containsOnly(Phase.UNDONE);
        assertThat(calls).extracting(Call::order).containsExactly("0", "9");
        assertThat(between(0, 1)).isLessThan(Duration.ofSeconds(61));
    }

    @Test
    void an_undo_prevents_a_call_whose_turn_is_about_to_come() {
        run(step -> step.limit(TWO_A_SECOND));
        start(2);

        ask("1", Payment.undo("canceled"));
        app.settle();

        assertThat(status("1").phase()).isEqualTo(Phase.UNDONE);
        assertThat(calls).extracting(Call::order).containsExactly("0");
    }

    @Test
    void a_deadline_ends_the_wait() {
        run(step -> step.limit(ONE_A_MINUTE).within(Duration.ofSeconds(10)));

        start(2);
        app.advance(Duration.ofSeconds(11));

        assertThat(status("1").phase()).isEqualTo(Phase.UNDONE);
        assertThat(calls).hasSize(1);
    }

    @Test
    void a_call_that_gets_its_turn_just_before_the_deadline_counts_if_it_succeeds() {
        CompletableFuture<String> response = new CompletableFuture<>();
        provider = order -> response;
        run(step -> step.limit(RateLimit.perMinute("provider", 6)).within(Duration.ofSeconds(11)));
        start(2);
        app.advance(Duration.ofSeconds(13));
        assertThat(calls).hasSize(2);

        response.complete("charged");
        app.settle();

        assertThat(status("1").phase()).isEqualTo(Phase.DONE);
    }

    @Test
    void a_limited_call_that_does_not_end_misses_its_deadline_after_as_long_again() {
        provider = order -> new CompletableFuture<>();
        run(step -> step.limit(ONE_A_MINUTE).within(Duration.ofSeconds(10)));
        start(1);

        app.advance(Duration.ofSeconds(21));

        assertThat(status("0").phase()).isEqualTo(Phase.UNDOING);
    }

    @Test
    void no_retry_starts_in_the_extra_time_of_a_call() {
        CompletableFuture<String> response = new CompletableFuture<>();
        provider = order -> response;
        run(step -> step.limit(FIVE_A_SECOND).retry(5, Duration.ofMillis(10)).within(Duration.ofSeconds(30)));
        start(1);
        app.advance(Duration.ofMillis(40_300));

        response.completeExceptionally(new CallHadNoEffect("unavailable"));
        app.settle();

        assertThat(calls).hasSize(1);
        assertThat(status("0").phase()).isEqualTo(Phase.UNDONE);
    }

    @Test
    void an_unknown_outcome_in_the_extra_time_is_still_resolved() {
        CompletableFuture<String> response = new CompletableFuture<>();
        provider = order -> calls.size() == 1 ? response : CompletableFuture.completedFuture("paid");
        run(step -> step.limit(FIVE_A_SECOND).retry(5, Duration.ofMillis(10)).within(Duration.ofSeconds(30)));
        start(1);
        app.advance(Duration.ofMillis(40_300));

        response.completeExceptionally(new IOException("connection reset"));
        app.settle();

        assertThat(calls).extracting(Call::order).containsExactly("0", "0");
        assertThat(status("0").phase()).isEqualTo(Phase.DONE);
    }

    @Test
    void an_overloaded_step_with_items_is_either_completed_or_never_called() {
        app = ClusterKit.of(ClusterKit.application().entity(Basket.class, () -> new Basket(FIVE_A_SECOND)), 1);

        for (String order : orders(100)) {
            app.entity(Basket.class, order).tell(Basket.start(new Plan(order)));
            app.advance(Duration.ofMillis(300));
        }
        app.settle();

        List<Phase> phases = orders(100).stream()
                .map(order ->
                        app.entity(Basket.class, order).await(Basket.status()).phase())
                .toList();
        assertThat(phases).contains(Phase.DONE, Phase.UNDONE);
        assertThat(calls).extracting(Call::order).doesNotContain("refund");
        assertWithin(FIVE_A_SECOND);
    }

    @Test
    void an_item_without_a_call_earns_no_extra_time() {
        RateLimit limit = RateLimit.perMinute("provider", 4);
        app = ClusterKit.of(
                ClusterKit.application().entity(Basket.class, () -> new Basket(limit, List.of("free", "a"))), 1);

        orders(2).forEach(order -> app.entity(Basket.class, order).await(Basket.start(new Plan(order))));
        app.settle();

        assertThat(calls).extracting(Call::order).containsOnlyOnce("a");
        assertThat(app.entity(Basket.class, "1").await(Basket.status()).phase()).isEqualTo(Phase.UNDONE);
    }

    @Test
    void a_step_whose_item_needs_a_retry_gets_no_extra_time() {
        provider = item -> item.equals("19")
                ? CompletableFuture.failedFuture(new CallHadNoEffect("unavailable"))
                : CompletableFuture.completedFuture(item);
        app = ClusterKit.of(
                ClusterKit.application().entity(Basket.class, () -> new Basket(TWO_A_SECOND, orders(100))), 1);
        Instant deadline = app.now().plusSeconds(10);

        app.entity(Basket.class, "b").tell(Basket.start(new Plan("b")));
        app.settle();

        assertThat(calls).extracting(Call::order).contains("19");
        assertThat(calls)
                .filteredOn(call -> !call.order().equals("refund"))
                .allSatisfy(call -> assertThat(call.at()).isBefore(deadline.plusSeconds(2)));
    }

    @Test
    void a_skip_of_a_step_with_waiting_items_names_one_that_can_be_skipped() {
        app = ClusterKit.of(ClusterKit.application().entity(Refund.class, () -> new Refund(ONE_A_MINUTE)), 1);
        EntityRef<Refund> refund = app.entity(Refund.class, "r");
        refund.tell(Refund.start(new Plan("r")));
        app.advance(Duration.ofSeconds(10));

        assertThatThrownBy(() -> refund.await(Refund.skip("charge"))).hasMessageContaining("such as [charge/b]");
        refund.await(Refund.skip("charge/b"));
        app.settle();

        assertThat(calls).extracting(Call::order).containsExactly("a", "c", "refund", "refund");
    }

    @Test
    void an_operator_cannot_retry_past_the_limit() {
        run(step -> step.limit(ONE_A_MINUTE));
        start(2);
        app.advance(Duration.ofSeconds(1));

        ask("1", Payment.retry());
        app.settle();

        assertThat(calls).hasSize(2);
        assertWithin(ONE_A_MINUTE);
    }

    @Test
    void retry_after_pauses_the_whole_limit_even_across_a_restart() {
        provider = order -> calls.size() == 1
                ? CompletableFuture.failedFuture(new RetryAfter(Duration.ofMinutes(10)))
                : CompletableFuture.completedFuture(order);
        run(step -> step.limit(FIVE_A_SECOND));
        start(1);
        app.advance(Duration.ofSeconds(5));

        app.restart();
        ask("other", Payment.start(new Plan("other")));
        app.settle();

        assertThat(calls).extracting(Call::order).containsExactlyInAnyOrder("0", "0", "other");
        assertThat(between(0, 1)).isBetween(Duration.ofMinutes(10), Duration.ofSeconds(602));
    }

    @Test
    void retry_after_delays_a_step_without_a_limit_by_at_most_an_hour_and_has_no_effect() {
        provider = order -> {
            throw new RetryAfter(Duration.ofDays(400));
        };
        run(step -> step.retry(2, Duration.ofSeconds(1)));

        start(1);
        app.settle();

        assertThat(between(0, 1)).isBetween(Duration.ofHours(1), Duration.ofMinutes(61));
        assertThat(status("0").phase()).isEqualTo(Phase.UNDONE);
    }

    @Test
    void a_waiting_retry_still_shows_the_last_failure() {
        provider = order -> CompletableFuture.failedFuture(new CallHadNoEffect("refused"));
        run(step -> step.limit(ONE_A_MINUTE));

        start(1);
        app.advance(Duration.ofSeconds(10));

        assertThat(status("0").detail())
                .startsWith("waiting for the rate limit [provider]; last failure: ")
                .endsWith("refused");
    }

    @Test
    void a_release_that_lowers_the_rate_applies_it_at_once() {
        run(step -> step.limit(FIVE_A_SECOND));
        start(20);
        app.advance(Duration.ofSeconds(2));
        int before = calls.size();

        app.switchTo(release(step -> step.limit(ONE_A_MINUTE)));
        app.settle();

        calls.subList(0, before - 1).clear();
        assertThat(calls).hasSizeGreaterThan(3);
        assertWithin(ONE_A_MINUTE);
    }

    @Test
    void a_release_that_raises_the_rate_applies_it_once_the_old_period_has_passed() {
        run(step -> step.limit(ONE_A_MINUTE));
        start(1);
        app.advance(Duration.ofSeconds(1));

        app.switchTo(release(step -> step.limit(FIVE_A_SECOND)));
        start(20);
        app.settle();

        assertThat(between(0, 1)).isGreaterThan(Duration.ofMinutes(1));
        assertThat(between(0, 19)).isLessThan(Duration.ofSeconds(80));
    }

    @Test
    void a_release_without_the_limit_continues_the_waiting_workflows() {
        run(step -> step.limit(ONE_A_MINUTE));
        start(3);
        app.advance(Duration.ofSeconds(1));

        app.switchTo(release(step -> {}));
        app.settle();

        assertThat(orders(3))
                .allMatch(order -> status(order).phase() == Phase.DONE
                        && status(order).detail().isEmpty());
    }

    @Test
    void one_name_with_two_rates_is_refused_at_the_start() {
        ClusterKit.Application node =
                release(step -> step.limit(FIVE_A_SECOND)).entity(Refund.class, () -> new Refund(ONE_A_MINUTE));

        assertThatThrownBy(() -> ClusterKit.of(node, 1))
                .hasMessageContaining(
                        "the rate limit [provider] is declared with 5 calls in PT1S, and in Refund with 1 calls in PT1M");
    }

    @Test
    void misplaced_options_are_refused_at_the_start() {
        assertThatThrownBy(() -> run(step -> step.limitUndo(FIVE_A_SECOND)))
                .hasMessageContaining("has limitUndo(...), so it needs undo(...)");
        assertThatThrownBy(() -> run(step -> step.limit(FIVE_A_SECOND).limit(ONE_A_MINUTE)))
                .hasMessageContaining("a call can have only one rate limit");
    }

    @Test
    void a_limit_on_an_ask_is_not_ignored() {
        app = ClusterKit.of(ClusterKit.application().entity(Misplaced.class, Misplaced::new), 1);

        WorkflowStatus status = app.await(app.entity(Misplaced.class, "a").ask(Misplaced.start(new Plan("a"))));

        assertThat(status.phase()).isEqualTo(Phase.STUCK);
        assertThat(status.detail()).contains("has limit(...), which applies to call(...) and callBlocking(...)");
    }

    @Test
    void invalid_limits_are_rejected() {
        assertThatThrownBy(() -> RateLimit.perSecond("a b", 1)).hasMessageContaining("ASCII letters");
        assertThatThrownBy(() -> RateLimit.perSecond("a", 0)).hasMessageContaining("must allow 1 to 100000 calls");
        assertThatThrownBy(() -> new RateLimit("a", 1, Duration.ofMillis(999)))
                .hasMessageContaining("from one second to one day");
    }

    @Test
    void an_entity_kit_makes_limited_calls_without_waiting() {
        EntityKit<Refund> kit = EntityKit.of(() -> new Refund(ONE_A_MINUTE), "a");

        kit.ask(Refund.start(new Plan("a")));

        assertThat(kit.ask(Refund.status()).reply().phase()).isEqualTo(Phase.UNDONE);
        assertThat(calls).hasSize(6);
    }

    private CompletionStage<String> callProvider(String order) {
        calls.add(new Call(order, app == null ? Instant.EPOCH : app.now()));
        return provider.apply(order);
    }

    private ClusterKit.Application release(Consumer<WorkflowStep<Plan, String>> options) {
        return ClusterKit.application()
                .entity(
                        Payment.class,
                        () -> new Payment(options),
                        EntitySettings.defaults().withPassivateAfter(Duration.ofSeconds(2)));
    }

    private void run(Consumer<WorkflowStep<Plan, String>> options) {
        app = ClusterKit.of(release(options), 1);
    }

    private static List<String> orders(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }

    private void start(int count) {
        orders(count).forEach(order -> ask(order, Payment.start(new Plan(order))));
    }

    private WorkflowStatus status(String order) {
        return ask(order, Payment.status());
    }

    private <R> R ask(String order, Request<Payment, R> request) {
        return app.await(app.entity(Payment.class, order).ask(request));
    }

    private Duration between(int first, int last) {
        return Duration.between(calls.get(first).at(), calls.get(last).at());
    }

    private void assertWithin(RateLimit limit) {
        for (int last = limit.calls(); last < calls.size(); last++) {
            assertThat(between(last - limit.calls(), last)).isGreaterThan(limit.period());
        }
    }
}
