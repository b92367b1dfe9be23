package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.muster.sharding.WorkflowStatus.Phase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests in virtual time how workflows handle rejections, deadlines, restarts and code changes. */
@Tag("extended")
class WorkflowTest {
    private static final Transfer.Plan PLAN = new Transfer.Plan("ann", "bob", 5);

    private final EntityKit<Transfer> transfer = EntityKit.of(Transfer::new, "17");

    private static Sent last(EntityKit<?> kit) {
        List<Sent> sent = kit.sent();
        return sent.get(sent.size() - 1);
    }

    private static <W extends Workflow<W, P>, P> String where(EntityKit<W> kit) {
        WorkflowStatus status = kit.ask(Workflow.<W, P>status()).reply();
        return status.phase() + " " + status.step();
    }

    @Test
    void steps_run_in_order() {
        assertThat(where(transfer)).isEqualTo("NEW ");

        assertThat(transfer.ask(Transfer.start(PLAN)).reply().phase()).isEqualTo(Phase.RUNNING);
        assertThat(transfer.sent()).hasSize(1);
        assertThat(last(transfer)).hasToString("ASK Purse [ann] Withdraw[cents=5]");
        last(transfer).reply(0L);
        assertThat(last(transfer)).hasToString("ASK Purse [bob] Deposit[cents=5]");
        assertThat(where(transfer)).isEqualTo("RUNNING deposit");
        last(transfer).reply(5L);

        assertThat(where(transfer)).isEqualTo("DONE ");
        assertThat(transfer.sent()).hasSize(2);
    }

    @Test
    void completed_steps_are_compensated_when_a_later_step_is_rejected() {
        transfer.ask(Transfer.start(PLAN));
        last(transfer).reply(0L);
        last(transfer).fail(new RequestRejected("bob has closed"));

        assertThat(last(transfer)).hasToString("ASK Purse [ann] Deposit[cents=5]");
        assertThat(where(transfer)).isEqualTo("UNDOING withdraw");
        last(transfer).reply(5L);

        WorkflowStatus end = transfer.ask(Transfer.status()).reply();
        assertThat(end.phase()).isEqualTo(Phase.UNDONE);
        assertThat(end.detail()).isEqualTo("bob has closed");
    }

    private final Purchase.World world = new Purchase.World();
    private final EntityKit<Purchase> purchase = EntityKit.of(() -> new Purchase(world), "p");

    private void start(long cents) {
        purchase.ask(Purchase.start(new Purchase.Plan("ann", cents, "", "")));
    }

    /** Advances the purchase to the step that calls the shop. */
    private void startAndApprove() {
        start(5);
        last(purchase).reply(0L);
        purchase.ask(new Purchase.Approve("eve"));
    }

    @Test
    void a_repeated_start_is_idempotent_and_a_different_plan_is_rejected() {
        transfer.ask(Transfer.start(PLAN));
        assertThat(transfer.ask(Transfer.start(PLAN)).reply().step()).isEqualTo("withdraw");
        assertThat(transfer.ask(Transfer.start(new Transfer.Plan("ann", "bob", 6)))
                        .rejection())
                .contains("Transfer [17] was started with another plan");
        last(transfer).reply(0L);
        last(transfer).reply(5L);
        transfer.restart();

        assertThat(transfer.ask(Transfer.start(PLAN)).reply().phase()).isEqualTo(Phase.DONE);
        assertThat(transfer.sent()).hasSize(2);
    }

    @Test
    void a_workflow_resumes_after_a_restart_at_each_step() {
        transfer.ask(Transfer.start(PLAN));
        transfer.restart();
        last(transfer).reply(0L);
        transfer.restart();
        last(transfer).fail(new RequestRejected("no"));
        transfer.restart();
        last(transfer).reply(5L);
        transfer.restart();

        assertThat(where(transfer)).isEqualTo("UNDONE ");
        assertThat(transfer.sent())
                .extracting(Sent::toString)
                .containsExactly(
                        "ASK Purse [ann] Withdraw[cents=5]",
                        "ASK Purse [bob] Deposit[cents=5]",
                        "ASK Purse [ann] Deposit[cents=5]");
    }

    @Test
    void a_rejected_compensation_is_retried_with_a_growing_backoff() {
        transfer.ask(Transfer.start(PLAN));
        last(transfer).reply(0L);
        last(transfer).fail(new RequestRejected("no"));
        last(transfer).fail(new RequestRejected("ann is locked"));

        WorkflowStatus stuck = transfer.ask(Transfer.status()).reply();
        assertThat(stuck.phase()).isEqualTo(Phase.STUCK);
        assertThat(stuck.step()).isEqualTo("withdraw");
        assertThat(stuck.detail()).isEqualTo("ann is locked");
        transfer.advance(Duration.ofMillis(999));
        assertThat(transfer.sent()).hasSize(3);
        transfer.advance(Duration.ofMillis(1));
        assertThat(transfer.sent()).hasSize(4);
        last(transfer).fail(new RequestRejected("ann is locked"));
        transfer.advance(Duration.ofMillis(1999));
        assertThat(transfer.sent()).hasSize(4);
        transfer.advance(Duration.ofMillis(1));
        last(transfer).reply(5L);
        assertThat(where(transfer)).isEqualTo("UNDONE ");
    }

    @Test
    void an_operator_can_retry_or_skip_a_stuck_step() {
        transfer.ask(Transfer.start(PLAN));
        last(transfer).reply(0L);
        last(transfer).fail(new RequestRejected("no"));
        last(transfer).fail(new RequestRejected("ann is locked"));

        transfer.ask(Transfer.retry());
        assertThat(transfer.sent()).hasSize(4);
        assertThat(transfer.ask(Transfer.skip("deposit")).rejection()).isPresent();
        assertThat(transfer.ask(Transfer.skip("withdraw")).reply().phase()).isEqualTo(Phase.UNDONE);
        last(transfer).reply(5L);

        assertThat(where(transfer)).isEqualTo("UNDONE ");
    }

    @Test
    void a_step_whose_message_is_in_flight_cannot_be_skipped() {
        transfer.ask(Transfer.start(PLAN));

        assertThat(transfer.ask(Transfer.skip("withdraw")).rejection().orElse(""))
                .contains("is waiting for the result of the step [withdraw]");
        last(transfer).fail(new RequestRejected("ann has too little"));

        assertThat(where(transfer)).isEqualTo("UNDONE ");
        assertThat(transfer.sent()).hasSize(1);
    }

    @Test
    void a_call_can_be_skipped_between_its_attempts_but_not_during_one() {
        startAndApprove();
        assertThat(purchase.ask(Purchase.skip("order")).rejection()).isPresent();

        world.last().completeExceptionally(new IllegalStateException("busy"));

        assertThat(purchase.ask(Purchase.skip("order")).reply().step()).isEqualTo("second thoughts");
    }

    @Test
    void a_step_missing_from_this_release_can_be_skipped_while_its_message_is_in_flight() {
        start(5);
        world.removed.add("pay");
        purchase.restart();

        assertThat(purchase.ask(Purchase.skip("pay")).reply().step()).isEqualTo("approval");
    }

    @Test
    void undo_waits_for_the_outcome_of_the_current_step() {
        transfer.ask(Transfer.start(PLAN));

        assertThat(transfer.ask(Transfer.undo("a mistake")).reply().phase()).isEqualTo(Phase.UNDOING);
        assertThat(transfer.sent()).hasSize(1);
        last(transfer).reply(0L);
        assertThat(last(transfer)).hasToString("ASK Purse [ann] Deposit[cents=5]");
        last(transfer).reply(5L);

        assertThat(transfer.ask(Transfer.undo("a mistake")).reply().detail()).isEqualTo("a mistake");
    }

    @Test
    void an_end_request_is_answered_when_the_workflow_finishes() {
        Outcome<WorkflowStatus> end = transfer.ask(Transfer.end());
        transfer.ask(Transfer.start(PLAN));
        last(transfer).reply(0L);
        transfer.sent();
        assertThat(end.isAnswered()).isFalse();
        last(transfer).reply(5L);
        transfer.sent();

        assertThat(end.reply().phase()).isEqualTo(Phase.DONE);
        assertThat(transfer.ask(Transfer.end()).reply().isOver()).isTrue();
    }

    @Test
    void a_step_waits_for_its_signal_until_its_deadline() {
        start(5);
        last(purchase).reply(0L);
        purchase.advance(Duration.ofDays(6));
        assertThat(where(purchase)).isEqualTo("WAITING approval");

        purchase.advance(Duration.ofDays(1));

        assertThat(last(purchase)).hasToString("ASK Purse [ann] Deposit[cents=5]");
        assertThat(purchase.ask(Purchase.status()).reply().detail())
                .isEqualTo("the step [approval] was not done in time");
        assertThat(purchase.ask(new Purchase.Approve("eve")).rejection()).isPresent();
    }

    @Test
    void a_signal_may_arrive_before_its_step_and_is_accepted_once() {
        assertThat(purchase.ask(new Purchase.Approve("eve")).rejection()).isPresent();
        start(5);
        assertThat(purchase.ask(new Purchase.Approve("eve")).rejection()).isEmpty();
        assertThat(purchase.ask(new Purchase.Approve("adam")).rejection()).isPresent();
        purchase.restart();
        last(purchase).reply(0L);
        assertThat(where(purchase)).isEqualTo("RUNNING order");
        assertThat(((dev.muster.workflows.saga.WorkflowState<?>) purchase.state()).currentPlan())
                .isEqualTo(new Purchase.Plan("ann", 5, "eve", ""));
    }

    @Test
    void a_failed_call_is_retried_with_the_same_key_and_its_result_is_kept() {
        startAndApprove();
        assertThat(world.calls).hasSize(1);
        world.last().completeExceptionally(new IllegalStateException("busy"));
        purchase.advance(Duration.ofSeconds(119));
        assertThat(world.calls).hasSize(1);
        assertThat(purchase.ask(Purchase.status()).reply().detail()).isEqualTo("java.lang.IllegalStateException: busy");
        purchase.advance(Duration.ofSeconds(1));
        assertThat(world.calls).hasSize(2);
        world.last().complete("receipt 1");

        assertThat(where(purchase)).isEqualTo("WAITING second thoughts");
        assertThat(purchase.ask(new Purchase.Receipt()).reply()).isEqualTo("receipt 1");
        assertThat(world.keyOf(1)).isEqualTo(world.keyOf(0));
    }

    @Test
    void a_call_that_was_interrupted_by_a_restart_is_repeated() {
        startAndApprove();
        purchase.restart();
        assertThat(world.calls).hasSize(2);
        assertThat(world.keyOf(1)).isEqualTo(world.keyOf(0));

        purchase.advance(Duration.ofMinutes(1)); // The attempt times out.
        purchase.advance(Duration.ofMinutes(2));
        assertThat(world.calls).hasSize(3);
        world.answers.get(1).complete("late");

        assertThat(purchase.ask(new Purchase.Receipt()).reply()).isEqualTo("late");
        world.last().complete("later");
        assertThat(purchase.ask(new Purchase.Receipt()).reply()).isEqualTo("late");
    }

    @Test
    void a_rejection_by_an_external_service_is_final() {
        startAndApprove();
        world.last().completeExceptionally(new RequestRejected("sold out"));

        assertThat(last(purchase)).hasToString("ASK Purse [ann] Deposit[cents=5]");
        assertThat(purchase.ask(Purchase.status()).reply().detail()).isEqualTo("sold out");
    }

    @Test
    void a_call_that_used_up_its_attempts_is_repeated_until_its_outcome_is_known() {
        startAndApprove();
        for (int attempt = 1; attempt <= 5; attempt++) {
            world.last().completeExceptionally(new IllegalStateException("busy"));
            assertThat(where(purchase)).isEqualTo(attempt < 3 ? "RUNNING order" : "STUCK order");
            purchase.advance(Duration.ofMinutes(1L << attempt));
            assertThat(world.calls).hasSize(attempt + 1);
        }
        assertThat(purchase.sent()).hasSize(1);
        world.last().complete("receipt 1");

        assertThat(where(purchase)).isEqualTo("UNDOING order");
        assertThat(world.calls.get(6)).startsWith("cancel ");
        assertThat(world.keyOf(6)).isNotEqualTo(world.keyOf(0));
        world.last().complete("");
        assertThat(last(purchase)).hasToString("ASK Purse [ann] Deposit[cents=5]");
    }

    @Test
    void a_step_may_pause_for_weeks_and_may_refuse_to_continue() {
        start(0);
        last(purchase).reply(0L);
        purchase.ask(new Purchase.Approve("nobody"));
        purchase.advance(Duration.ofDays(14).minusSeconds(1));
        assertThat(where(purchase)).isEqualTo("WAITING second thoughts");
        purchase.advance(Duration.ofSeconds(1));

        assertThat(where(purchase)).isEqualTo("UNDOING order");
        assertThat(purchase.ask(Purchase.status()).reply().detail()).isEqualTo("not approved");
    }

    @Test
    void a_step_function_that_throws_makes_the_workflow_stuck_until_it_is_fixed() {
        world.isBroken = true;
        start(0);
        last(purchase).reply(0L);
        purchase.ask(new Purchase.Approve("eve"));
        purchase.advance(Duration.ofDays(14));
        assertThat(purchase.ask(Purchase.status()).reply().detail()).contains("a bug");
        assertThat(where(purchase)).isEqualTo("STUCK close");

        world.isBroken = false;
        purchase.advance(Duration.ofSeconds(1));

        assertThat(where(purchase)).isEqualTo("DONE ");
    }

    @Test
    void a_finished_workflow_is_erased_after_its_retention_and_the_id_can_be_reused() {
        start(0);
        last(purchase).reply(0L);
        purchase.ask(new Purchase.Approve("eve"));
        purchase.advance(Duration.ofDays(14));
        assertThat(where(purchase)).isEqualTo("DONE ");
        purchase.advance(Duration.ofDays(29));
        assertThat(where(purchase)).isEqualTo("DONE ");

        purchase.advance(Duration.ofDays(1));

        assertThat(where(purchase)).isEqualTo("NEW ");
    }

    @Test
    void a_workflow_at_a_removed_step_is_stuck_until_a_release_restores_it() {
        start(5);
        world.removed.add("pay");
        purchase.restart();
        last(purchase).reply(0L);
        WorkflowStatus stuck = purchase.ask(Purchase.status()).reply();
        assertThat(stuck.phase()).isEqualTo(Phase.STUCK);
        assertThat(stuck.detail()).isEqualTo("this release has no step [pay]");
        purchase.advance(Duration.ofDays(1));

        world.removed.clear();
        purchase.restart();

        assertThat(where(purchase)).isEqualTo("WAITING approval");
        assertThat(purchase.sent()).hasSize(1);
    }

    @Test
    void a_pause_that_ended_while_its_step_was_removed_does_not_start_over() {
        start(0);
        last(purchase).reply(0L);
        purchase.ask(new Purchase.Approve("eve"));
        world.removed.add("second thoughts");
        purchase.restart();
        purchase.advance(Duration.ofDays(15));
        assertThat(where(purchase)).isEqualTo("STUCK second thoughts");

        world.removed.clear();
        purchase.restart();
        purchase.advance(Duration.ofHours(1));

        assertThat(where(purchase)).isEqualTo("DONE ");
    }

    @Test
    void a_missing_compensation_step_waits_for_a_release_that_has_it() {
        startAndApprove();
        world.removed.add("pay");
        purchase.restart();
        world.last().completeExceptionally(new RequestRejected("sold out"));
        assertThat(where(purchase)).isEqualTo("STUCK pay");
        purchase.advance(Duration.ofDays(1));
        assertThat(purchase.sent()).hasSize(1);

        world.removed.clear();
        purchase.restart();
        purchase.advance(Duration.ofHours(1));

        assertThat(last(purchase)).hasToString("ASK Purse [ann] Deposit[cents=5]");
    }

    /** An entity that starts a workflow through its outbox. */
    private static final class Customer extends EventSourcedEntity<Customer, Long, Customer.Ordered> {
        record Ordered(long cents) {}

        record Order(long cents) implements Request<Customer, Void> {}

        Customer() {
            super(0L);
            on(
                    Order.class,
                    order -> persist(new Ordered(order.cents()))
                            .thenSend(
                                    entity(Transfer.class, id()),
                                    Transfer.start(new Transfer.Plan(id(), "shop", order.cents())))
                            .thenDone());
        }

        @Override
        protected Long apply(Long sum, Ordered ordered) {
            return sum + ordered.cents();
        }
    }

    @Test
    void another_entity_starts_a_workflow_through_its_outbox() {
        EntityKit<Customer> customer = EntityKit.of(Customer::new, "ann");

        customer.ask(new Customer.Order(5));

        assertThat(last(customer)).hasToString("ASK Transfer [ann] Start[plan=Plan[from=ann, to=shop, cents=5]]");
        assertThat(last(customer).request()).isEqualTo(Transfer.start(new Transfer.Plan("ann", "shop", 5)));
    }

    /** A non-persistent entity, which cannot deduplicate outbox messages. */
    private static final class Forgetful extends Entity<Forgetful> {
        record Ask() implements Request<Forgetful, Void> {}

        Forgetful() {
            on(Ask.class, asked -> done());
        }
    }

    private static final class Careless extends Workflow<Careless, Careless.Plan> {
        record Plan() {}

        Careless() {
            step("ask", plan -> ask(Forgetful.class, "f", new Forgetful.Ask()));
        }
    }

    @Test
    void no_message_is_stored_for_an_entity_that_stores_nothing() {
        EntityKit<Careless> careless = EntityKit.of(Careless::new, "c");

        assertThat(careless.ask(Careless.start(new Careless.Plan())).reply().detail())
                .contains("Forgetful stores nothing");
        assertThat(careless.sent()).isEmpty();
    }

    @Test
    void an_invalid_entity_id_makes_the_workflow_stuck_as_in_a_cluster() {
        WorkflowStatus status =
                transfer.ask(Transfer.start(new Transfer.Plan("", "bob", 5))).reply();

        assertThat(status.phase()).isEqualTo(Phase.STUCK);
        assertThat(status.detail()).contains("an entity id must have at least one character");
    }

    /** A workflow whose first step is a call. */
    private static final class Booking extends Workflow<Booking, Booking.Plan> {
        record Plan() {}

        Booking(List<String> keys) {
            step(
                    "book",
                    plan -> call(key -> {
                        keys.add(key);
                        return CompletableFuture.failedStage(new IllegalStateException("no answer"));
                    }));
        }
    }

    @Test
    void a_call_has_the_same_key_on_every_attempt_even_as_the_first_step() {
        List<String> keys = new ArrayList<>();
        EntityKit<Booking> booking = EntityKit.of(() -> new Booking(keys), "b");

        booking.ask(Booking.start(new Booking.Plan()));
        booking.advance(Duration.ofMinutes(1));

        assertThat(keys).hasSizeGreaterThan(2);
        assertThat(keys.stream().distinct()).hasSize(1);
    }

    /** A workflow that returns null from a function of the step named in its plan, until it is fixed. */
    private static final class Forgetting extends Workflow<Forgetting, Forgetting.Plan> {
        record Plan(String at) {}

        private final List<String> calls;

        Forgetting(List<String> calls, boolean isMended) {
            this.calls = calls;
            step("say", plan -> plan.at().equals("say") && !isMended ? null : nothing());
            step("nothing", plan -> nothing()).keep((plan, none) -> next(plan, "nothing", isMended));
            step("ask", plan -> plan.at().equals("ask") ? ask(Purse.class, "p", new Purse.Deposit(1)) : nothing())
                    .keep((plan, reply) -> next(plan, "ask", isMended));
            step("call", plan -> plan.at().equals("call") ? call(this::call) : nothing())
                    .keep((plan, reply) -> next(plan, "call", isMended));
            step("start", plan -> plan.at().equals("start") && !isMended ? call(key -> null) : nothing());
        }

        private CompletionStage<String> call(String key) {
            calls.add(key);
            return CompletableFuture.completedFuture("done");
        }

        private static Forgetting.Plan next(Forgetting.Plan plan, String step, boolean isMended) {
            return plan.at().equals(step) && !isMended ? null : plan;
        }
    }

    @ParameterizedTest
    @CsvSource({
        "say, the function of step(...) for [say] returned null",
        "nothing, the function of keep(...) for [nothing] must return the new plan",
        "call, the function of keep(...) for [call] must return the new plan",
        "start, the call of [start] must return a CompletionStage"
    })
    void a_function_that_returns_null_makes_the_workflow_stuck_until_it_is_fixed(String step, String reason) {
        List<String> calls = new ArrayList<>();
        AtomicBoolean isMended = new AtomicBoolean();
        EntityKit<Forgetting> kit = EntityKit.of(() -> new Forgetting(calls, isMended.get()), "f");

        kit.ask(Forgetting.start(new Forgetting.Plan(step)));
        kit.advance(Duration.ofMinutes(1));
        WorkflowStatus status = kit.ask(Forgetting.status()).reply();
        assertThat(status.step()).isEqualTo(step);
        assertThat(status.detail()).contains(reason);
        assertThat(calls).hasSizeLessThan(10);

        isMended.set(true);
        kit.restart();
        kit.advance(Duration.ofHours(2));
        assertThat(where(kit)).isEqualTo("DONE ");
        assertThat(calls.stream().distinct().count()).isLessThan(2);
    }

    @Test
    void a_reply_that_cannot_be_kept_is_redelivered_until_it_can() {
        AtomicBoolean isMended = new AtomicBoolean();
        EntityKit<Forgetting> kit = EntityKit.of(() -> new Forgetting(List.of(), isMended.get()), "f");
        kit.ask(Forgetting.start(new Forgetting.Plan("ask")));

        last(kit).reply(1L);
        WorkflowStatus status = kit.ask(Forgetting.status()).reply();
        assertThat(status.phase()).isEqualTo(Phase.STUCK);
        assertThat(status.detail()).contains("keep(...) for [ask] must return the new plan");

        isMended.set(true);
        kit.restart();
        assertThat(where(kit)).isEqualTo("DONE ");
    }

    /** A workflow whose constructor runs the invalid declarations that a test supplies. */
    private static final class Wrong extends Workflow<Wrong, Wrong.Plan> {
        record Plan() {}

        record Approve() implements Request<Wrong, Void> {}

        Wrong(Consumer<Wrong> says) {
            says.accept(this);
        }

        WorkflowStep<Wrong.Plan, Void> step(String name) {
            return step(name, plan -> nothing());
        }
    }

    @Test
    void an_invalid_step_declaration_is_rejected_in_the_constructor() {
        assertThatIllegalStateException()
                .isThrownBy(() -> new Wrong(wrong -> {
                    wrong.step("a");
                    wrong.step("a");
                }))
                .withMessageContaining("one step with the name [a]");
        assertThatIllegalStateException().isThrownBy(() -> new Wrong(wrong -> wrong.step("")));
        assertThatIllegalStateException()
                .isThrownBy(() -> new Wrong(wrong -> {
                    wrong.waitFor("first", Wrong.Approve.class);
                    wrong.waitFor("second", Wrong.Approve.class);
                }))
                .withMessageContaining("two uses for Approve, one of them at the step [second]");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Wrong(wrong -> wrong.step("a").retry(0, Duration.ofSeconds(1))))
                .withMessageContaining("[a] must be tried at least once");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Wrong(wrong -> wrong.step("a").within(Duration.ZERO)))
                .withMessageContaining("[a] must have a positive timeout");
    }
}
