package dev.muster.sharding;

import static dev.muster.sharding.WorkflowStep.END;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.Scripted.Harness;
import dev.muster.sharding.Scripted.Note;
import dev.muster.sharding.Scripted.Plan;
import dev.muster.sharding.Scripted.Service;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that another attempt or pass neither repeats an effect nor changes a request. */
@Tag("extended")
class WorkflowRetriesTest {
    private final Service bank = new Service();
    private final List<String> paid = new ArrayList<>();
    private int refusals = 1;

    private CompletionStage<String> pay(String name) {
        if (name.equals("cy") && refusals-- > 0) {
            return CompletableFuture.failedFuture(new RequestRejected("closed"));
        }
        paid.add(name);
        return CompletableFuture.completedFuture(name);
    }

    private Harness payroll(String afterFailure, AtomicReference<Optional<Boolean>> repeats) {
        return new Harness(w -> {
            w.step("month", plan -> w.pause(Duration.ofHours(10)));
            w.idle("load");
            ForEachStep<Plan, String, String> step = w.forEach(
                    "pay", plan -> List.of("ann", "cy"), name -> name, (plan, name) -> w.call(key -> pay(name)));
            repeats.get().ifPresent(step.onRefused("later")::repeatOnRetry);
            w.idle("report").next("month");
            w.<Void>step("later", plan -> w.pause(ofSeconds(1)))
                    .keep((plan, none) -> plan.plus("!"))
                    .next(afterFailure);
        });
    }

    @ParameterizedTest
    @CsvSource({"pay, ann cy ann cy", "load, ann cy ann cy", "report, ann", "month, ann"})
    void an_item_without_compensation_takes_effect_at_most_once_in_each_round(String afterFailure, String expected) {
        Harness flow = payroll(afterFailure, new AtomicReference<>(Optional.empty()));

        flow.advanceHours(21);

        assertThat(String.join(" ", paid)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"true, ann ann cy", "false, ann cy"})
    void an_item_in_doubt_stops_the_workflow_until_a_release_declares_whether_it_repeats(
            boolean repeats, String expected) {
        AtomicReference<Optional<Boolean>> declared = new AtomicReference<>(Optional.empty());
        Harness flow = payroll("month", declared);
        flow.advanceHours(21);
        assertThat(flow.position()).isEqualTo("STUCK pay");
        assertThat(flow.status().detail()).contains("[pay/ann]", "repeatOnRetry(false)");

        declared.set(Optional.of(repeats));
        flow.kit.restart();
        flow.advanceHours(2);

        assertThat(String.join(" ", paid)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({", ann", "true, ann ann cy", "false, ann cy"})
    void the_declaration_decides_whether_an_amendment_repeats_an_item(Boolean repeats, String expected) {
        Harness flow = new Harness(w -> {
            ForEachStep<Plan, String, String> step = w.forEach(
                    "pay", plan -> List.of("ann", "cy"), name -> name, (plan, name) -> w.call(key -> pay(name)));
            Optional.ofNullable(repeats).ifPresent(step.onRefused("amend").next(END)::repeatOnRetry);
            w.waitFor("amend", Note.class)
                    .keep((plan, note) -> plan.plus(note.text()))
                    .next("pay");
        });

        flow.kit.ask(new Note("more"));

        assertThat(String.join(" ", paid)).isEqualTo(expected);
    }

    @Test
    void only_a_branch_whose_request_has_changed_is_in_doubt() {
        Harness flow = new Harness(w -> {
            w.parallel(
                            "offer",
                            w.branch("same", plan -> w.ask(Purse.class, "shop", new Purse.Deposit(1))),
                            w.branch(
                                    "other", plan -> w.ask(Purse.class, "courier" + plan.text(), new Purse.Deposit(2))),
                            w.branch("call", plan -> w.call(key -> pay("cy"))))
                    .onRefused("next")
                    .next(END);
            w.idle("next").keep((plan, none) -> plan.plus("2")).next("offer");
        });

        List.copyOf(flow.kit.sent()).forEach(sent -> sent.reply(1L));

        assertThat(flow.position()).isEqualTo("STUCK offer");
        assertThat(flow.status().detail()).contains("[offer/other]");
    }

    record Salary(String name, Object details) {}

    /** Has an identity that hides its amount. */
    record Amount(int cents) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Amount;
        }

        @Override
        public int hashCode() {
            return 0;
        }
    }

    private void payThroughCounter(Function<Plan, Object> details) {
        new Harness(w -> {
                    w.forEach(
                                    "pay",
                                    plan -> List.of(new Salary("ann", details.apply(plan)), new Salary("cy", "")),
                                    Salary::name,
                                    (plan, salary) -> w.call(key -> pay(salary.name())))
                            .onRefused("count")
                            .next(END);
                    w.idle("count").keep((plan, none) -> plan.plus("!")).next("pay");
                })
                .advanceHours(1);
    }

    @Test
    void counting_the_tries_does_not_repeat_an_item_that_equals_no_copy_of_itself() {
        payThroughCounter(plan -> List.of(new byte[] {1}, Map.of("a", new int[] {2}), new Object(), UUID.randomUUID()));

        assertThat(paid).containsExactly("ann", "cy");
    }

    @Test
    void an_item_whose_bytes_have_changed_is_in_doubt() {
        payThroughCounter(plan -> List.of(new byte[] {(byte) plan.text().length()}, UUID.randomUUID()));

        assertThat(paid).containsExactly("ann");
    }

    @Test
    void a_changed_item_is_in_doubt_even_if_it_equals_the_old_one() {
        payThroughCounter(plan -> new Amount(plan.text().length()));

        assertThat(paid).containsExactly("ann");
    }

    @Test
    void a_part_of_a_request_that_differs_on_each_evaluation_does_not_make_it_other_work() {
        AtomicLong ids = new AtomicLong();
        Harness flow = new Harness(w -> {
            w.parallel(
                            "offer",
                            w.branch(
                                    "same",
                                    plan -> w.ask(Purse.class, "shop", new Purse.Deposit(ids.incrementAndGet()))),
                            w.branch(
                                    "other",
                                    plan -> w.ask(
                                            Purse.class,
                                            "courier" + plan.text(),
                                            new Purse.Deposit(ids.incrementAndGet()))),
                            w.branch("call", plan -> w.call(key -> pay("cy"))))
                    .onRefused("next")
                    .next(END);
            w.idle("next").keep((plan, none) -> plan.plus("2")).next("offer");
        });

        List.copyOf(flow.kit.sent()).forEach(sent -> sent.reply(1L));

        assertThat(flow.position()).isEqualTo("STUCK offer");
        assertThat(flow.status().detail()).contains("[offer/other]");
    }

    record Tagged(Set<String> tags) implements Request<Purse, Long> {}

    /** Returns the position after another step has changed the plan. None of the 50 asks before it may be sent again. */
    private String positionAfterChange(Function<Plan, String> receiver, Function<Plan, Request<Purse, Long>> request) {
        Harness flow = new Harness(w -> {
            w.<Integer, Long>forEach(
                            "pay",
                            plan -> IntStream.rangeClosed(0, 50).boxed().toList(),
                            String::valueOf,
                            (plan, item) -> item < 50
                                    ? w.ask(Purse.class, receiver.apply(plan), request.apply(plan))
                                    : w.call(key -> pay("cy").thenApply(name -> 0L)))
                    .concurrency(100)
                    .onRefused("count")
                    .next(END);
            w.idle("count").keep((plan, none) -> plan.plus("!")).next("pay");
        });
        for (int index = 0; index < flow.kit.sent().size(); index++) {
            flow.kit.sent().get(index).reply(1L);
        }
        assertThat(flow.kit.sent()).hasSize(50);
        return flow.position();
    }

    @Test
    void the_order_of_a_set_does_not_make_a_request_other_work() {
        assertThat(positionAfterChange(
                        plan -> "shop",
                        plan -> new Tagged(
                                new LinkedHashSet<>(plan.text().isEmpty() ? List.of("a", "b") : List.of("b", "a")))))
                .isEqualTo("DONE");
    }

    @Test
    void a_random_receiver_does_not_make_a_request_other_work() {
        Random random = new Random(1);

        assertThat(positionAfterChange(plan -> "teller" + random.nextInt(2), plan -> new Purse.Deposit(1)))
                .isEqualTo("DONE");
    }

    @Test
    void receivers_that_take_turns_do_not_make_a_request_other_work() {
        AtomicLong turn = new AtomicLong();

        assertThat(positionAfterChange(plan -> "teller" + turn.incrementAndGet() % 2, plan -> new Purse.Deposit(1)))
                .isEqualTo("DONE");
    }

    @Test
    void an_amendment_that_the_workflow_computes_puts_a_request_in_doubt() {
        assertThat(positionAfterChange(
                        plan -> "shop",
                        plan -> new Purse.Deposit(100 - plan.text().length())))
                .isEqualTo("STUCK pay");
    }

    private Harness replacingThePayout(boolean keepsOldStep) {
        AtomicBoolean isNew = new AtomicBoolean();
        Harness flow = new Harness(w -> {
            List<String> steps =
                    !isNew.get() ? List.of("pay") : keepsOldStep ? List.of("transfer", "pay") : List.of("transfer");
            w.idle("load");
            steps.forEach(step -> w.forEach(
                            step, plan -> List.of("ann", "cy"), name -> name, (plan, name) -> w.call(key -> pay(name)))
                    .repeatOnRetry(false)
                    .onRefused("wait")
                    .next(END));
            w.step("wait", plan -> w.pause(ofSeconds(10)));
            w.idle("again").next(steps.get(0));
        });
        flow.kit.advance(ofSeconds(1));
        isNew.set(true);
        flow.kit.restart();
        flow.kit.advance(ofSeconds(10));
        return flow;
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void a_release_that_replaces_a_step_with_standing_items_stops_the_workflow(boolean keepsOldStep) {
        Harness flow = replacingThePayout(keepsOldStep);

        assertThat(flow.position()).isEqualTo("STUCK again");
        assertThat(flow.status().detail()).contains("[transfer] instead of [pay]");
        assertThat(paid).containsExactly("ann");
    }

    @ParameterizedTest
    @CsvSource({"pay, ann cy", "transfer, ann ann cy"})
    void an_operator_chooses_between_a_step_with_standing_items_and_its_replacement(String target, String expected) {
        Harness flow = replacingThePayout(true);
        refusals = target.equals("transfer") ? 1 : 0;

        flow.kit.ask(Scripted.skip("again", target));
        flow.kit.advance(ofSeconds(20));

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(String.join(" ", paid)).isEqualTo(expected);
    }

    @Test
    void each_item_repeats_its_call_with_the_plan_of_its_first_attempt() {
        List<String> bodies = new ArrayList<>();
        Harness flow = new Harness(w -> w.<String, String>forEach(
                        "each",
                        plan -> List.of("a", "b", "c", "d", "e", "f", "g", "h"),
                        item -> item,
                        (plan, item) -> w.call(key -> {
                            bodies.add(item + ":" + plan.text());
                            return bank.call(key);
                        }))
                .concurrency(4)
                .keep((plan, item, result) -> plan.plus(item)));
        for (int finished : List.of(1, 2, 3, 4)) {
            bank.answers.get(finished).complete("");
            flow.kit.advance(Duration.ZERO);
        }
        bodies.clear();

        flow.kit.restart();

        assertThat(flow.text()).isEqualTo("bcde");
        assertThat(bodies).containsExactly("a:", "f:bc", "g:bcd", "h:bcde");
    }

    @Test
    void a_resumed_call_gets_a_whole_attempt() {
        Harness flow = new Harness(w -> w.calling("charge", bank).retry(1, ofSeconds(1)));
        flow.kit.advance(ofSeconds(50));

        flow.kit.restart();
        flow.kit.advance(ofSeconds(59));
        assertThat(flow.position()).isEqualTo("RUNNING charge");
        flow.kit.advance(ofSeconds(1));

        assertThat(flow.position()).isEqualTo("STUCK charge");
    }

    @Test
    void a_call_that_was_never_sent_is_not_compensated() {
        Harness flow = new Harness(w -> w.parallel(
                "prepare",
                w.branch("charge", plan -> w.call(bank::call))
                        .undo(plan -> w.call(bank::call))
                        .undoEvenIfUnknown(),
                w.branch("stock", plan -> w.refuse("sold out"))));

        assertThat(flow.position()).isEqualTo("UNDONE");
        assertThat(bank.keys).isEmpty();
    }
}
