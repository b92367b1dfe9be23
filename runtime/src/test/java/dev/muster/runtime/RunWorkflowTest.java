package dev.muster.runtime;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowAction;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.WorkflowStatus.Phase;
import dev.muster.sharding.spi.WaitingReplies;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the requests that wait for the end of a workflow. */
class RunWorkflowTest {
    private record Plan(String action, List<String> receipts) {
        static Plan of(String action) {
            return new Plan(action, new ArrayList<>());
        }

        Plan add(String receipt) {
            receipts.add(receipt);
            return this;
        }
    }

    private static final class Lot extends DurableEntity<Lot, Integer> {
        record Offer() implements Request<Lot, Void> {}

        Lot() {
            super(0);
            on(Offer.class, offer -> reject("too-low", "no"));
        }
    }

    private static final class Bid extends Workflow<Bid, Plan> {
        Bid(Set<String> charges) {
            forgetAfter(Duration.ZERO);
            step(
                            "charge",
                            plan -> call(key -> {
                                charges.add(key);
                                return completedFuture("paid");
                            }))
                    .keep(Plan::add)
                    .undo(plan -> call(key -> completedFuture(null)));
            step("act", this::act);
        }

        private WorkflowAction<?> act(Plan plan) {
            return switch (plan.action()) {
                case "ask" -> ask(Lot.class, "lot", new Lot.Offer());
                case "call" -> call(key -> failedFuture(RequestRejected.withCode("declined", "no")));
                case "refuse" -> refuse("closed", "no");
                case "plain" -> refuse("no");
                case "child" -> child(Bid.class, Plan.of("ask"));
                case "stuck" -> throw new IllegalStateException("broken");
                default -> pause(ofSeconds(20));
            };
        }
    }

    /** Ends in the write that starts it. */
    private static final class Check extends Workflow<Check, Plan> {
        Check() {
            step("first", plan -> plan.action().equals("detour") ? refuse("first", "no") : nothing())
                    .onRefused("second");
            step("second", plan -> plan.action().equals("pass") ? nothing() : refuse("no"));
        }
    }

    private static final Plan PAID = new Plan("pause", List.of("paid"));

    private final Set<String> charges = new HashSet<>();
    private final ApplicationKit app = ApplicationKit.of(node(charges), 1);
    private final EntityRef<Bid> bid = app.entity(Bid.class, "17");

    private static Node.Builder node(Set<String> charges) {
        return Node.named("bids")
                .entity(Bid.class, () -> new Bid(charges))
                .entity(Check.class, Check::new)
                .entity(Lot.class, Lot::new);
    }

    @AfterEach
    void close() {
        app.close();
    }

    private CompletionStage<Plan> run(String action, boolean hasKey, Duration timeout) {
        Request<Bid, Plan> run = Bid.run(Plan.of(action));
        return hasKey ? bid.once("key").ask(run, timeout) : bid.ask(run, timeout);
    }

    private <T> T await(CompletionStage<T> reply) {
        try {
            return app.await(reply);
        } catch (CompletionException failure) {
            throw (RuntimeException) failure.getCause();
        }
    }

    private static void assertRejected(String code, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        RequestRejected.class,
                        rejected -> assertThat(rejected.code()).contains(code));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_retry_after_a_timeout_a_restart_and_the_end_joins_the_same_run(boolean hasKey) {
        assertThatThrownBy(() -> await(run("pause", hasKey, ofSeconds(2)))).isInstanceOf(AskTimeout.class);
        app.restart();

        assertThat(await(run("pause", hasKey, ofMinutes(1)))).isEqualTo(PAID);
        app.advance(ofMinutes(59));
        assertThat(await(run("pause", hasKey, ofSeconds(5)))).isEqualTo(PAID);
        assertThat(charges).hasSize(1);

        app.advance(ofMinutes(2));
        assertThat(app.ids(Bid.class)).isEmpty();
    }

    @Wire("Trip")
    private static final class OldTrip extends Workflow<OldTrip, OldTrip.Plan> {
        record Plan(String city) {}

        OldTrip() {
            step("travel", plan -> pause(ofMinutes(10)));
        }
    }

    @Wire("Trip")
    private static final class NewTrip extends Workflow<NewTrip, NewTrip.Plan> {
        record Plan(String city, int nights) {}

        NewTrip() {
            step("travel", plan -> pause(ofMinutes(10)));
        }
    }

    @Test
    void a_retry_from_a_release_that_has_extended_the_plan_joins_the_same_run() {
        try (ApplicationKit trips = ApplicationKit.of(Node.named("trips").entity(OldTrip.class, OldTrip::new), 1)) {
            trips.await(trips.entity(OldTrip.class, "done")
                    .once("key")
                    .ask(OldTrip.run(new OldTrip.Plan("rome")), ofHours(1)));
            var unused = trips.entity(OldTrip.class, "running").once("key").ask(OldTrip.run(new OldTrip.Plan("rome")));
            trips.advance(ofMinutes(1));

            trips.switchTo(Node.named("trips").entity(NewTrip.class, NewTrip::new));

            NewTrip.Plan plan = new NewTrip.Plan("rome", 0);
            for (String id : List.of("done", "running")) {
                assertThat(trips.await(
                                trips.entity(NewTrip.class, id).once("key").ask(NewTrip.run(plan), ofHours(1))))
                        .isEqualTo(plan);
            }
        }
    }

    @Test
    void joining_a_started_workflow_keeps_it_for_retries() {
        bid.await(Bid.start(Plan.of("pause")));

        assertThat(await(run("pause", false, ofMinutes(1)))).isEqualTo(PAID);
        app.advance(ofMinutes(59));

        assertThat(bid.await(Bid.status()).phase()).isEqualTo(Phase.DONE);
    }

    @ParameterizedTest
    @CsvSource({"ask,too-low", "call,declined", "refuse,closed", "child,too-low", "plain,workflow-undone"})
    void an_undone_workflow_is_a_rejection_with_the_code_of_its_step(String action, String code) {
        CompletionStage<Plan> keyed = run(action, true, ofMinutes(1));

        assertRejected(code, () -> await(run(action, false, ofMinutes(1))));
        assertRejected(code, () -> await(keyed));
        app.restart();
        assertRejected(code, () -> await(run(action, true, ofMinutes(1))));
        assertRejected(code, () -> await(run(action, false, ofMinutes(1))));
    }

    @Test
    void a_workflow_that_ends_in_its_first_write_gives_its_outcome() {
        assertThat(app.entity(Check.class, "a").await(Check.run(Plan.of("pass"))))
                .isEqualTo(Plan.of("pass"));
        assertRejected(
                "workflow-undone",
                () -> app.entity(Check.class, "b").once("key").await(Check.run(Plan.of("fail"))));
    }

    @Test
    void the_code_of_a_rejection_that_a_failure_transition_has_handled_is_dropped() {
        assertRejected("workflow-undone", () -> app.entity(Check.class, "a").await(Check.run(Plan.of("detour"))));
    }

    @Test
    void another_plan_is_rejected_even_if_it_is_the_current_one() {
        bid.await(Bid.start(Plan.of("pause")));
        app.advance(ofSeconds(1));

        assertRejected("plan-mismatch", () -> bid.await(Bid.run(PAID)));
    }

    @Test
    void the_caller_of_a_stuck_workflow_gets_the_outcome_of_its_repair() {
        CompletionStage<Plan> outcome = run("stuck", false, ofMinutes(5));
        app.advance(ofMinutes(1));

        assertThat(bid.await(Bid.status()).phase()).isEqualTo(Phase.STUCK);
        bid.await(Bid.undo("given up"));

        assertThatThrownBy(() -> await(outcome))
                .isInstanceOf(RequestRejected.class)
                .hasMessage("given up");
    }

    @Test
    @Tag("slow")
    void a_run_with_a_key_charges_once_under_faults() {
        ApplicationKit.explore(10, HashSet<String>::new, RunWorkflowTest::node, (charged, faulty) -> {
            faulty.injectFaults();
            CompletionStage<Plan> first =
                    faulty.entity(Bid.class, "17").once("key").ask(Bid.run(Plan.of("pause")), ofMinutes(30));
            faulty.advance(ofMinutes(1));
            faulty.stopFaults();

            assertThat(faulty.await(first)).isEqualTo(PAID);
            assertThat(charged).hasSize(1);
        });
    }

    @Test
    void a_wait_for_a_workflow_that_was_never_started_ends_as_unknown() {
        assertRejected("unknown-workflow", () -> bid.await(Bid.end()));
        assertRejected("unknown-workflow", () -> bid.await(Bid.awaitResult()));
        assertRejected("unknown-workflow", () -> bid.once("key").await(Bid.end()));
        assertThat(app.ids(Bid.class)).isEmpty();
    }

    @Test
    void a_wait_for_an_erased_workflow_ends_as_unknown() {
        bid.await(Bid.start(Plan.of("pause")));
        app.advance(ofSeconds(21));

        assertRejected("unknown-workflow", () -> bid.await(Bid.end()));
    }

    @Test
    void a_wait_may_begin_before_the_start() {
        CompletionStage<WorkflowStatus> patient = bid.ask(Bid.end(), ofMinutes(1));
        CompletionStage<WorkflowStatus> impatient = bid.ask(Bid.end(), ofSeconds(15));
        app.advance(ofSeconds(10));

        bid.await(Bid.start(Plan.of("pause")));

        assertThatThrownBy(() -> await(impatient)).isInstanceOf(AskTimeout.class);
        assertThat(await(patient).phase()).isEqualTo(Phase.DONE);
    }

    @Test
    void a_watched_workflow_is_kept_until_the_watch_has_seen_its_end() {
        var statuses = app.collect(bid.watch(Bid.status()));
        bid.await(Bid.start(Plan.of("pause")));

        app.advance(ofSeconds(22));
        assertThat(bid.await(Bid.status()).phase()).isEqualTo(Phase.DONE);
        app.advance(ofSeconds(5));

        assertThat(statuses.elements()).extracting(WorkflowStatus::phase).endsWith(Phase.DONE, Phase.NEW);
    }

    @Test
    void callers_that_have_timed_out_do_not_displace_one_that_still_waits() {
        CompletionStage<Plan> patient = run("pause", false, ofHours(1));
        for (int round = 0; round < 3; round++) {
            for (int caller = 0; caller < WaitingReplies.MAX_WAITING / 2; caller++) {
                var unused = run("pause", false, ofSeconds(1));
            }
            app.advance(ofSeconds(2));
        }

        assertThat(await(patient)).isEqualTo(PAID);
    }
}
