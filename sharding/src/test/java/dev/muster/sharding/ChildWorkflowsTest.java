package dev.muster.sharding;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.WorkflowStatus.Phase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests workflows that start other workflows. */
@Tag("extended")
class ChildWorkflowsTest {
    private record Plan(String text) {}

    /** A workflow whose steps a test declares. */
    private abstract static class Script<W extends Script<W>> extends Workflow<W, Plan> {
        WorkflowAction<Plan> running(String text) {
            return child(Child.class, new Plan(text));
        }

        WorkflowStep<Plan, Plan> addChild(String name) {
            return step(name, plan -> running(plan.text()));
        }

        void addChildren(int count) {
            forEach(
                            "each",
                            plan -> IntStream.range(0, count).boxed().toList(),
                            String::valueOf,
                            (plan, item) -> running("" + item))
                    .concurrency(100);
        }

        WorkflowStep<Plan, Void> addPause(Duration duration) {
            return step("pause", plan -> pause(duration));
        }

        /** Adds a child beside a call, and retries both if the call is refused. */
        void addRetriedChild(@Nullable Boolean repeats, Supplier<CompletionStage<Boolean>> sibling) {
            WorkflowStep<Plan, Plan> child = branch("child", plan -> running(""));
            Optional.ofNullable(repeats).ifPresent(child::repeatOnRetry);
            parallel(
                            "prepare",
                            child.keep((plan, result) -> result),
                            branch("courier", plan -> call(key -> sibling.get())))
                    .onRefused("prepare");
        }

        void addRefusal() {
            step("refuse", plan -> refuse("sold out"));
        }
    }

    private static final class Parent extends Script<Parent> {
        Parent(Consumer<Script<?>> steps) {
            steps.accept(this);
        }
    }

    private static final class Child extends Script<Child> {
        Child(Consumer<Script<?>> steps) {
            steps.accept(this);
        }
    }

    private final List<String> log = new ArrayList<>();
    private final CompletableFuture<Boolean> firstCourier = new CompletableFuture<>();
    private boolean isBroken = true;
    private ClusterKit app;
    private EntityRef<Parent> parent;

    @AfterEach
    void close() {
        app.close();
    }

    private void start(Consumer<Script<?>> parentSteps, Consumer<Script<?>> childSteps) {
        app = ClusterKit.of(
                ClusterKit.application()
                        .entity(Parent.class, () -> new Parent(parentSteps))
                        .entity(Child.class, () -> new Child(childSteps)),
                1);
        parent = app.entity(Parent.class, "p");
        parent.await(Parent.start(new Plan("")));
        app.advance(Duration.ofSeconds(5));
    }

    private WorkflowAction<Boolean> logging(Script<?> workflow, String text) {
        return workflow.call(key -> completedFuture(log.add(text)));
    }

    private void book(Script<?> workflow) {
        workflow.step("book", plan -> logging(workflow, "book"))
                .keep((plan, result) -> new Plan(plan.text() + "booked"))
                .undoWith((plan, why) -> logging(workflow, "cancel " + why.cause()));
    }

    private void pay(Script<?> workflow) {
        workflow.step("pay", plan -> logging(workflow, "pay")).keep((plan, result) -> new Plan("paid"));
    }

    private CompletionStage<Boolean> findCourier() {
        return firstCourier.isDone() ? completedFuture(true) : firstCourier;
    }

    private WorkflowStatus refuseCourier() {
        firstCourier.completeExceptionally(new RequestRejected("no courier"));
        app.advance(Duration.ofSeconds(5));
        return parent.await(Parent.status());
    }

    private Plan adoptUnlessBroken(Plan result) {
        if (isBroken) {
            throw new IllegalStateException("a bug");
        }
        return result;
    }

    private WorkflowStatus end() {
        app.settle();
        return parent.await(Parent.status());
    }

    private EntityRef<Child> onlyChild() {
        assertThat(app.ids(Child.class)).hasSize(1);
        return app.entity(Child.class, app.ids(Child.class).get(0));
    }

    @Test
    void the_parent_keeps_the_final_plan_of_its_child_which_is_then_erased() {
        start(w -> w.addChild("child").keep((plan, result) -> result), this::book);

        assertThat(parent.await(Parent.awaitResult()).plan()).isEqualTo(new Plan("booked"));
        assertThat(app.ids(Child.class)).isEmpty();
    }

    @Test
    void a_child_that_is_undone_refuses_its_step() {
        start(w -> w.addChild("child"), w -> {
            book(w);
            w.addRefusal();
        });

        assertThat(end())
                .extracting(WorkflowStatus::phase, WorkflowStatus::detail)
                .containsExactly(Phase.UNDONE, "sold out");
        assertThat(log).containsExactly("book", "cancel REFUSED");
    }

    @Test
    void a_later_failure_undoes_a_completed_child() {
        start(
                w -> {
                    w.addChild("child");
                    w.addRefusal();
                },
                this::book);

        assertThat(end().phase()).isEqualTo(Phase.UNDONE);
        assertThat(log).containsExactly("book", "cancel PARENT");
        assertThat(app.ids(Child.class)).isEmpty();
    }

    @Test
    void a_timeout_undoes_the_running_child_before_its_detour() {
        start(
                w -> {
                    w.addChild("child").within(ofMinutes(1)).onTimeout("other").next(WorkflowStep.END);
                    w.step("other", plan -> logging(w, "other"));
                },
                w -> {
                    book(w);
                    w.addPause(ofDays(1));
                });

        assertThat(end().phase()).isEqualTo(Phase.DONE);
        assertThat(log).containsExactly("book", "cancel PARENT", "other");
    }

    @Test
    void an_own_compensation_replaces_the_undo_of_a_completed_child() {
        start(
                w -> {
                    w.addChild("child").undo(plan -> logging(w, "refund"));
                    w.addRefusal();
                },
                this::book);

        assertThat(end().phase()).isEqualTo(Phase.UNDONE);
        assertThat(log).containsExactly("book", "refund");
    }

    @Test
    void an_own_compensation_runs_for_a_child_that_completes_while_it_is_being_stopped() {
        CompletableFuture<Void> charge = new CompletableFuture<>();
        start(
                w -> w.addChild("child").undo(plan -> logging(w, "refund")),
                w -> w.step("charge", plan -> w.call(key -> charge)));
        parent.await(Parent.undo("canceled"));
        app.advance(Duration.ofSeconds(5));

        charge.complete(null);

        assertThat(end().phase()).isEqualTo(Phase.UNDONE);
        assertThat(log).containsExactly("refund");
    }

    @Test
    void an_own_compensation_does_not_run_for_a_child_that_was_stopped_in_time() {
        start(w -> w.addChild("child").undo(plan -> logging(w, "refund")), w -> {
            book(w);
            w.addPause(ofDays(1));
        });

        parent.await(Parent.undo("canceled"));

        assertThat(end().phase()).isEqualTo(Phase.UNDONE);
        assertThat(log).containsExactly("book", "cancel PARENT");
    }

    @Test
    void an_own_compensation_runs_for_a_child_whose_result_could_not_be_kept() {
        start(
                w -> w.addChild("child")
                        .keep((plan, result) -> adoptUnlessBroken(result))
                        .undo(plan -> logging(w, "refund")),
                this::book);

        parent.await(Parent.undo("canceled"));

        assertThat(end().phase()).isEqualTo(Phase.UNDONE);
        assertThat(log).containsExactly("book", "refund");
    }

    @Test
    void a_failing_keep_is_retried_without_running_the_child_again() {
        start(w -> w.addChild("child").keep((plan, result) -> adoptUnlessBroken(result)), this::book);
        assertThat(parent.await(Parent.status()).phase()).isEqualTo(Phase.STUCK);

        isBroken = false;
        app.restart();

        assertThat(end().phase()).isEqualTo(Phase.DONE);
        assertThat(log).containsExactly("book");
    }

    @Test
    void an_undo_reaches_a_child_whose_result_could_not_be_kept() {
        start(w -> w.addChild("child").keep((plan, result) -> adoptUnlessBroken(result)), this::book);

        parent.await(Parent.undo("canceled"));

        assertThat(end().phase()).isEqualTo(Phase.UNDONE);
        assertThat(log).containsExactly("book", "cancel PARENT");
    }

    @Test
    void the_parent_names_a_stuck_child_and_continues_when_that_is_repaired() {
        start(w -> w.addChild("child"), w -> w.step("broken", plan -> null));
        assertThat(parent.await(Parent.describeRun()).waitingFor())
                .contains(app.ids(Child.class).get(0));

        onlyChild().await(Child.skip("broken"));

        assertThat(end().phase()).isEqualTo(Phase.DONE);
    }

    @Test
    void an_undo_and_the_erasure_reach_grandchildren() {
        start(
                w -> {
                    w.addChild("child");
                    w.addRefusal();
                },
                w -> {
                    w.step("nest", plan -> w.running(plan.text() + "x"))
                            .when(plan -> plan.text().length() < 2);
                    book(w);
                });

        assertThat(end().phase()).isEqualTo(Phase.UNDONE);
        assertThat(log).containsExactly("book", "book", "book", "cancel PARENT", "cancel PARENT", "cancel PARENT");
        assertThat(app.ids(Child.class)).isEmpty();
    }

    @Test
    void completed_grandchildren_are_kept_until_the_root_has_finished() {
        start(
                w -> {
                    w.addChild("child");
                    w.addPause(ofHours(1));
                },
                w -> w.step("nest", plan -> w.running("x"))
                        .when(plan -> plan.text().isEmpty()));
        assertThat(app.ids(Child.class)).hasSize(2);

        app.advance(ofMinutes(61));

        assertThat(app.ids(Child.class)).isEmpty();
    }

    @Test
    void endless_nesting_is_refused() {
        start(w -> w.addChild("child"), w -> w.addChild("child"));

        assertThat(end().detail()).isEqualTo("child workflows may be nested at most 16 deep");
    }

    @Test
    void a_loop_starts_a_new_child_in_each_pass_and_erases_the_old_one() {
        start(
                w -> {
                    w.addChild("child");
                    w.addPause(ofHours(1)).next("child");
                },
                this::book);

        app.advance(ofMinutes(150));

        assertThat(log).containsExactly("book", "book", "book");
        assertThat(app.ids(Child.class)).isEmpty();
    }

    @Test
    void the_retention_of_a_child_starts_when_its_parent_has_finished() {
        start(
                w -> {
                    w.addChild("child");
                    w.addPause(ofHours(2));
                },
                w -> {
                    book(w);
                    w.forgetAfter(ofHours(1));
                });

        app.advance(ofMinutes(170));
        assertThat(onlyChild().await(Child.status()).phase()).isEqualTo(Phase.DONE);
        app.advance(ofMinutes(20));

        assertThat(app.ids(Child.class)).isEmpty();
    }

    @Test
    void a_parent_that_is_erased_at_once_still_releases_its_child() {
        start(
                w -> {
                    w.addChild("child");
                    w.forgetAfter(Duration.ZERO);
                },
                this::book);

        app.settle();

        assertThat(log).containsExactly("book");
        assertThat(app.ids(Child.class)).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_thousand_children_complete_and_are_erased() {
        start(w -> w.addChildren(1000), w -> w.step("book", plan -> logging(w, plan.text())));

        assertThat(end().phase()).isEqualTo(Phase.DONE);
        assertThat(log).hasSize(1000).doesNotHaveDuplicates();
        assertThat(app.ids(Child.class)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({", pay", "false, pay", "true, pay pay"})
    void a_retry_repeats_a_completed_child_without_compensations_only_if_that_is_declared(
            @Nullable Boolean repeats, String expected) {
        start(w -> w.addRetriedChild(repeats, this::findCourier), this::pay);

        assertThat(refuseCourier().phase()).isEqualTo(Phase.DONE);
        assertThat(String.join(" ", log)).isEqualTo(expected);
    }

    @Test
    void a_retry_leaves_out_a_child_whose_last_call_succeeds_after_the_failure() {
        CompletableFuture<Boolean> payment = new CompletableFuture<>();
        start(
                w -> w.addRetriedChild(false, this::findCourier),
                w -> w.step(
                                "pay",
                                plan -> w.call(key -> {
                                    log.add("pay");
                                    return payment;
                                }))
                        .keep((plan, result) -> new Plan("paid")));
        refuseCourier();

        payment.complete(true);

        assertThat(end().phase()).isEqualTo(Phase.DONE);
        assertThat(parent.await(Parent.awaitResult()).plan()).isEqualTo(new Plan("paid"));
        assertThat(log).containsExactly("pay");
    }

    @Test
    void a_retry_starts_a_child_again_whose_effects_were_all_compensated() {
        start(w -> w.addRetriedChild(false, this::findCourier), w -> {
            w.addPause(Duration.ofSeconds(1));
            book(w);
        });

        assertThat(refuseCourier().phase()).isEqualTo(Phase.DONE);
        assertThat(log).containsExactly("book", "cancel PARENT", "book");
    }

    @Test
    void a_child_that_was_compensated_in_part_stops_the_retry() {
        start(w -> w.addRetriedChild(false, this::findCourier), w -> {
            pay(w);
            book(w);
        });

        WorkflowStatus status = refuseCourier();

        assertThat(status.phase()).isEqualTo(Phase.STUCK);
        assertThat(status.detail()).contains("[prepare/child]", "repeatOnRetry(true)");
        assertThat(log).containsExactly("pay", "book", "cancel PARENT");
    }

    @Test
    void a_refused_child_with_a_lasting_effect_is_retried_once_a_release_declares_that() {
        start(w -> w.addChild("child").onRefused("child").repeatOnRetry(!isBroken), w -> {
            pay(w);
            if (isBroken) {
                w.addRefusal();
            }
        });
        assertThat(parent.await(Parent.status()).phase()).isEqualTo(Phase.STUCK);
        assertThat(log).containsExactly("pay");

        isBroken = false;
        app.restart();

        assertThat(end().phase()).isEqualTo(Phase.DONE);
        assertThat(log).containsExactly("pay", "pay");
    }
}
