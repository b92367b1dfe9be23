package dev.muster.sharding;

import static dev.muster.sharding.Scripted.raise;
import static dev.muster.sharding.WorkflowStep.END;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.Scripted.Harness;
import dev.muster.sharding.Scripted.Note;
import dev.muster.sharding.Scripted.Plan;
import dev.muster.sharding.Scripted.Service;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests {@code parallel} and {@code forEach} steps. */
@Tag("extended")
class WorkflowBranchesTest {
    private final Map<String, Service> services = new TreeMap<>();
    private final List<String> undone = new ArrayList<>();
    private final AtomicBoolean isNewRelease = new AtomicBoolean();
    private List<String> items = List.of("a", "b", "c", "d");

    private Service service(String name) {
        return services.computeIfAbsent(name, any -> new Service());
    }

    private WorkflowAction<Void> undo(Scripted workflow, String name) {
        undone.add(name);
        return workflow.nothing();
    }

    /** Calls a service for each item, two at a time, and then waits for a note. Only a detour leads to "other". */
    private Harness shipping(Consumer<ForEachStep<Plan, String, String>> options) {
        return new Harness(w -> {
            options.accept(w.<String, String>forEach(
                            "ship", plan -> items, item -> item, (plan, item) -> w.call(service(item)::call))
                    .concurrency(2)
                    .retry(1, ofSeconds(10))
                    .keep((plan, item, result) -> plan.plus(item))
                    .undo((plan, item) -> undo(w, item)));
            w.waitFor("note", Note.class).next(END);
            w.step("other", plan -> w.pause(Duration.ofDays(1)));
        });
    }

    private Harness shipping() {
        return shipping(step -> {});
    }

    private void succeed(Harness flow, String... names) {
        for (String name : names) {
            services.get(name).last().complete("ok");
            flow.kit.advance(Duration.ZERO);
        }
    }

    private void fail(Harness flow, String name, Throwable failure) {
        services.get(name).last().completeExceptionally(failure);
        flow.kit.advance(Duration.ZERO);
    }

    private static List<String> numbers(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }

    @Test
    void an_item_starts_when_another_has_finished() {
        Harness flow = shipping();
        assertThat(services).containsOnlyKeys("a", "b");

        succeed(flow, "b");

        assertThat(services).containsOnlyKeys("a", "b", "c");
    }

    @Test
    void results_are_kept_in_the_order_of_their_arrival() {
        Harness flow = shipping();

        succeed(flow, "b", "c", "a", "d");

        assertThat(flow.position()).isEqualTo("WAITING note");
        assertThat(flow.text()).isEqualTo("bcad");
    }

    @Test
    void each_item_of_each_pass_has_its_own_key() {
        Service bank = new Service();
        Harness flow =
                new Harness(w -> w.forEach("ship", plan -> items, item -> item, (plan, item) -> w.call(bank::call))
                        .next("ship"));

        List.copyOf(bank.answers).forEach(answer -> answer.complete("ok"));
        flow.kit.advance(Duration.ZERO);

        assertThat(bank.keys).hasSize(8).doesNotHaveDuplicates();
    }

    @Test
    void a_restart_repeats_only_the_calls_under_way_with_their_keys() {
        Harness flow = shipping();
        succeed(flow, "a");

        flow.kit.restart();

        assertThat(services.values()).extracting(service -> service.keys.size()).containsExactly(1, 2, 2);
        assertThat(service("b").keys.stream().distinct()).hasSize(1);
    }

    @Test
    void after_a_refusal_no_item_starts_and_those_under_way_are_resolved_and_compensated() {
        Harness flow = shipping();
        succeed(flow, "a");
        fail(flow, "c", new RequestRejected("sold out"));
        assertThat(flow.position()).isEqualTo("UNDOING ship");

        succeed(flow, "b");

        assertThat(flow.position()).isEqualTo("UNDONE");
        assertThat(flow.status().detail()).isEqualTo("[ship/c] sold out");
        assertThat(undone).containsExactly("b", "a");
        assertThat(services).doesNotContainKey("d");
    }

    @Test
    void a_later_failure_compensates_the_items_in_reverse_order() {
        Harness flow = shipping();
        succeed(flow, "b", "c", "a", "d");

        flow.kit.ask(Scripted.undo("canceled"));

        assertThat(undone).containsExactly("d", "a", "c", "b");
    }

    @Test
    void a_timeout_compensates_the_items_before_its_detour() {
        Harness flow = shipping(step -> step.within(ofSeconds(5)).onTimeout("other"));
        succeed(flow, "a");
        flow.kit.advance(ofSeconds(5));

        succeed(flow, "b");
        fail(flow, "c", new CallHadNoEffect("connection refused"));

        assertThat(flow.position()).isEqualTo("WAITING other");
        assertThat(undone).containsExactly("b", "a");
    }

    @Test
    void a_safe_compensation_does_not_wait_for_the_calls_of_the_items() {
        Harness flow = shipping(step -> step.undoEvenIfUnknown().onRetriesExhausted("other"));

        fail(flow, "a", new IOException("connection reset"));

        assertThat(flow.position()).isEqualTo("WAITING other");
        assertThat(undone).containsExactlyInAnyOrder("a", "b");
    }

    @Test
    void an_item_with_an_unknown_outcome_keeps_the_step_stuck_until_an_operator_decides() {
        Harness flow = shipping();
        fail(flow, "a", new IOException("connection reset"));
        succeed(flow, "b");
        assertThat(flow.kit.ask(Scripted.undo("canceled")).reply().detail())
                .contains("waiting for the outcome of the call of [ship/a]");

        flow.kit.ask(Scripted.undoAssumingNoEffect("ship/a", "checked"));

        assertThat(flow.position()).isEqualTo("UNDONE");
        assertThat(undone).containsExactly("b");
    }

    @Test
    void a_retry_repeats_only_the_failed_branch() {
        Harness flow = shipping(step -> step.retry(5, ofSeconds(10)));
        fail(flow, "a", new IOException("connection reset"));

        flow.kit.ask(Scripted.retry());

        assertThat(services.values()).extracting(service -> service.keys.size()).containsExactly(2, 1);
    }

    @Test
    void a_branch_can_be_skipped_by_its_path_unless_its_call_is_under_way() {
        Harness flow = shipping(step -> step.retry(5, ofSeconds(10)));
        fail(flow, "a", new IOException("connection reset"));

        assertThat(flow.kit.ask(Scripted.skip("ship/b")).rejection()).isPresent();
        assertThat(flow.kit.ask(Scripted.skip("ship/a")).rejection()).isEmpty();
        assertThat(flow.kit.ask(Scripted.describeRun()).reply().branches())
                .extracting(branch -> branch.status().step())
                .containsExactly("ship/b", "ship/c");
    }

    @Test
    void branches_wake_up_at_their_own_times() {
        Harness flow = new Harness(w -> w.parallel(
                "rest",
                w.branch("long", plan -> w.pause(ofSeconds(9))),
                w.branch("short", plan -> w.pause(ofSeconds(2)))));

        flow.kit.advance(ofSeconds(8));
        assertThat(flow.kit.ask(Scripted.describeRun()).reply().waitingFor())
                .isEqualTo("the end of the pause of [rest/long]");
        flow.kit.advance(ofSeconds(1));

        assertThat(flow.position()).isEqualTo("DONE");
    }

    @Test
    void replies_reach_their_own_branches_in_any_order() {
        Harness flow = new Harness(w -> w.forEach(
                        "pay",
                        plan -> List.of("a", "b"),
                        item -> item,
                        (plan, item) -> w.ask(Purse.class, item, new Purse.Deposit(1)))
                .keep((plan, item, balance) -> plan.plus(item + balance)));

        flow.kit.sent().get(1).reply(2L);
        flow.kit.sent().get(0).reply(1L);

        assertThat(flow.text()).isEqualTo("b2a1");
    }

    @Test
    void items_whose_requests_together_exceed_the_outbox_still_complete() {
        String large = "x".repeat(100_000);
        Harness flow = new Harness(w -> w.forEach(
                        "write",
                        plan -> numbers(110),
                        item -> item,
                        (plan, item) -> w.ask(Scripted.class, "other " + item, new Note(large)))
                .concurrency(100));

        for (int item = 0; item < 110; item++) {
            flow.kit.sent().get(item).reply(null);
        }

        assertThat(flow.position()).isEqualTo("DONE");
    }

    @Test
    void a_step_without_items_completes() {
        items = List.of();

        assertThat(shipping().position()).isEqualTo("WAITING note");
    }

    @Test
    void more_than_1000_items_are_refused() {
        items = numbers(1001);

        assertThat(shipping().status().detail()).contains("at most 1000 items, had 1001");
        assertThat(services).isEmpty();
    }

    @Test
    void duplicate_keys_are_refused() {
        items = List.of("a", "b", "a");

        assertThat(shipping().status().detail()).isEqualTo("the step [ship] has two items with the key [a]");
    }

    @Test
    void empty_overlong_and_malformed_keys_are_refused() {
        for (String key : List.of("", "x".repeat(201), "\uD83D is cut")) {
            items = List.of("a", key);

            assertThat(shipping().status().detail()).contains("needs keys of 1 to 200", "item 2");
        }
    }

    @Test
    void more_than_5000_items_in_total_are_refused() {
        items = numbers(1000);

        Harness flow = new Harness(w ->
                numbers(6).forEach(name -> w.forEach(name, plan -> items, item -> item, (plan, item) -> w.nothing())));

        assertThat(flow.status().detail()).contains("at most 5000 items in total");
    }

    @Test
    void a_release_may_reorder_and_add_items_without_affecting_a_running_step() {
        Harness flow = shipping();
        succeed(flow, "a");

        items = List.of("e", "d", "c", "b", "a");
        flow.kit.restart();
        succeed(flow, "b", "c", "d");

        assertThat(flow.position()).isEqualTo("WAITING note");
        assertThat(flow.text()).isEqualTo("abcd");
    }

    @Test
    void an_item_that_the_plan_has_lost_is_stuck_and_can_be_skipped() {
        Harness flow = shipping();
        items = List.of("a", "b", "d");
        succeed(flow, "a");
        assertThat(flow.status().detail()).contains("the plan no longer has the item [c]");

        flow.kit.ask(Scripted.skip("ship"));
        succeed(flow, "b", "d");

        assertThat(flow.position()).isEqualTo("WAITING note");
    }

    @Test
    void a_branch_that_a_release_has_removed_makes_the_compensation_stuck() {
        Harness flow = new Harness(w -> {
            w.parallel(
                    "both",
                    w.branch("a", plan -> w.nothing()).undo(plan -> undo(w, "a")),
                    w.branch(isNewRelease.get() ? "c" : "b", plan -> w.nothing())
                            .undo(plan -> undo(w, "other")));
            w.waitFor("note", Note.class);
        });
        isNewRelease.set(true);
        flow.kit.restart();

        flow.kit.ask(Scripted.undo("canceled"));

        assertThat(flow.position()).isEqualTo("STUCK both");
        assertThat(flow.status().detail()).contains("this release has no branch [both/b]");
        assertThat(undone).containsExactly("a");
    }

    @Test
    void a_removed_branch_is_not_forgotten_if_it_had_the_only_compensation() {
        Harness flow = new Harness(w -> {
            if (isNewRelease.get()) {
                w.parallel("both", w.branch("a", plan -> w.nothing()));
            } else {
                w.parallel(
                        "both",
                        w.branch("a", plan -> w.nothing()),
                        w.branch("b", plan -> w.nothing()).undo(plan -> undo(w, "b")));
            }
            w.waitFor("note", Note.class);
        });
        isNewRelease.set(true);
        flow.kit.restart();

        flow.kit.ask(Scripted.undo("canceled"));

        assertThat(flow.status().detail()).contains("this release has no branch [both/b]");
    }

    @Test
    void a_step_with_running_branches_that_a_release_has_removed_can_be_skipped() {
        Harness flow = new Harness(w -> {
            if (!isNewRelease.get()) {
                w.forEach("ship", plan -> items, item -> item, (plan, item) -> w.call(service(item)::call));
            }
            w.waitFor("note", Note.class);
        });
        isNewRelease.set(true);
        flow.kit.restart();
        flow.advanceHours(1);
        assertThat(flow.position()).isEqualTo("STUCK ship");

        flow.kit.ask(Scripted.skip("ship"));

        assertThat(flow.position()).isEqualTo("WAITING note");
    }

    @Test
    void a_keep_that_throws_for_one_item_is_retried_without_repeating_its_call() {
        Harness flow = shipping(step -> step.keep((plan, item, result) ->
                item.equals("a") && !isNewRelease.get() ? raise(new LinkageError()) : plan.plus(item)));
        succeed(flow, "a", "b", "c", "d");
        assertThat(flow.position()).isEqualTo("STUCK ship");

        isNewRelease.set(true);
        flow.kit.advance(ofSeconds(10));

        assertThat(flow.text()).isEqualTo("bcda");
        assertThat(service("a").keys).hasSize(1);
    }

    @ParameterizedTest
    @MethodSource("dev.muster.sharding.WorkflowFaultsTest#throwables")
    void any_function_of_a_for_each_step_that_throws_makes_it_stuck(Throwable thrown) {
        List<Harness> flows = List.of(
                new Harness(w -> w.<String, Void>forEach(
                        "ship", plan -> raise(thrown), item -> item, (plan, item) -> w.nothing())),
                new Harness(w -> w.<String, Void>forEach(
                        "ship", plan -> items, item -> raise(thrown), (plan, item) -> w.nothing())),
                new Harness(w -> w.<String, Void>forEach(
                        "ship", plan -> List.of("a"), item -> item, (plan, item) -> raise(thrown))),
                new Harness(w -> {
                    w.forEach("ship", plan -> List.of("a"), item -> item, (plan, item) -> w.nothing())
                            .undo((plan, item) -> raise(thrown));
                    w.step("sell", plan -> w.refuse("no"));
                }));

        assertThat(flows).extracting(Harness::position).containsOnly("STUCK ship");
        assertThat(flows)
                .allMatch(flow ->
                        flow.status().detail().contains(thrown.getClass().getName()));
    }

    @Test
    void a_null_key_makes_the_step_stuck() {
        items = Collections.singletonList(null);

        assertThat(shipping().status().detail()).contains("the key of an item must not be null");
    }
}
