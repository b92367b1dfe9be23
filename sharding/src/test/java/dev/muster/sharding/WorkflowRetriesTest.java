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
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that another attempt or pass neither repeats an effect nor changes a request. */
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

    private Harness payroll(String afterFailure) {
        return new Harness(w -> {
            w.step("month", plan -> w.pause(Duration.ofHours(10)));
            w.idle("load");
            w.forEach("pay", plan -> List.of("ann", "cy"), name -> name, (plan, name) -> w.call(key -> pay(name)))
                    .onRefused("later");
            w.idle("report").next("month");
            w.<Void>step("later", plan -> w.pause(ofSeconds(1)))
                    .keep((plan, none) -> plan.plus("!"))
                    .next(afterFailure);
        });
    }

    @ParameterizedTest
    @CsvSource({"pay, ann cy ann cy", "load, ann cy ann cy", "report, ann ann cy", "month, ann ann cy"})
    void an_item_without_compensation_takes_effect_once_in_each_round(String afterFailure, String expected) {
        Harness flow = payroll(afterFailure);

        flow.advanceHours(21);

        assertThat(String.join(" ", paid)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({", ann ann cy", "true, ann ann cy", "false, ann cy"})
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
    void a_branch_runs_again_only_if_its_request_has_changed() {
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

        assertThat(flow.kit.ask(Scripted.describeRun()).reply().branches())
                .extracting(branch -> branch.status().step())
                .containsExactly("offer/other");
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
