package dev.muster.sharding;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.spi.WaitingReplies;
import dev.muster.sharding.WorkflowStatus.Phase;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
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
@Tag("extended")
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
            on(Offer.class, offer -> rejectWithCode("too-low", "no"));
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
                case "refuse" -> refuseWithCode("closed", "no");
                case "plain" -> refuse("no");
                case "child" -> child(Bid.class, Plan.of("ask"));
                case "child-fails" -> child(Leak.class, Plan.of("call"));
                case "child-refuses" -> child(Bid.class, Plan.of("plain"));
                case "branches" -> child(Reserve.class, "plan");
                case "key-reused" ->
                    call(key -> failedFuture(
                            EntityException.of(FailureReason.KEY_REUSED, RequestOutcome.NOT_APPLIED, "secret")));
                case "built-in" -> ask(Check.class, "new", Check.forget());
                case "stuck" -> throw new IllegalStateException("broken");
                default -> pause(ofSeconds(20));
            };
        }
    }

    /** Ends in the write that starts it. */
    private static final class Check extends Workflow<Check, Plan> {
        Check() {
            step("first", plan -> plan.action().equals("detour") ? refuseWithCode("first", "no") : nothing())
                    .onRefused("second");
            step("second", plan -> plan.action().equals("pass") ? nothing() : refuse("no"));
        }
    }

    private static final class Leak extends Workflow<Leak, Plan> {
        Leak() {
            step("connect", plan -> call(key -> failedFuture(new ConnectException("secret"))))
                    .retry(1, ofSeconds(1))
                    .noEffectOn(ConnectException.class);
        }
    }

    private static final class Order extends Workflow<Order, Plan> {
        Order() {
            step("bid", plan -> ask(Bid.class, id(), Bid.run(plan)));
        }
    }

    private static final class Poll extends Workflow<Poll, Integer> {
        record Vote() implements Request<Poll, Void> {}

        Poll() {
            waitFor("vote", Vote.class).keep((left, vote) -> left - 1);
            choose("more", left -> left > 0 ? "vote" : WorkflowStep.END, "vote", WorkflowStep.END);
        }
    }

    private static final class Reserve extends Workflow<Reserve, String> {
        Reserve() {
            forEach("reserve", (String plan) -> List.of("supplier"), item -> item, (plan, item) -> refuse("no"));
        }
    }

    private static final class Buyer extends DurableEntity<Buyer, String> {
        record Buy() implements Request<Buyer, Void> {}

        @SuppressWarnings("unchecked") // The class of the request is generic.
        Buyer() {
            super("");
            Request<Bid, Plan> run = Bid.run(Plan.of("refuse"));
            on(
                    Buy.class,
                    buy -> save("sent").thenSend(entity(Bid.class, id()), run).thenDone());
            onRejectedWithCode(
                    (Class<Request<Bid, Plan>>) run.getClass(),
                    (sent, rejected) -> save(rejected.outcome().name()).thenDone());
        }
    }

    private static final String UNDONE_TEXT = "The workflow did not complete, and has been undone.";
    private static final Plan PAID = new Plan("pause", List.of("paid"));

    private final Set<String> charges = new HashSet<>();
    private final ClusterKit app = ClusterKit.of(node(charges), 1);
    private final EntityRef<Bid> bid = app.entity(Bid.class, "17");

    private static ClusterKit.Application node(Set<String> charges) {
        return ClusterKit.application()
                .entity(Bid.class, () -> new Bid(charges))
                .entity(Check.class, Check::new)
                .entity(Leak.class, Leak::new)
                .entity(Order.class, Order::new)
                .entity(Poll.class, Poll::new)
                .entity(Reserve.class, Reserve::new)
                .entity(Buyer.class, Buyer::new)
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
        try (ClusterKit trips = ClusterKit.of(ClusterKit.application().entity(OldTrip.class, OldTrip::new), 1)) {
            trips.await(trips.entity(OldTrip.class, "done")
                    .once("key")
                    .ask(OldTrip.run(new OldTrip.Plan("rome")), ofHours(1)));
            var unused = trips.entity(OldTrip.class, "running").once("key").ask(OldTrip.run(new OldTrip.Plan("rome")));
            trips.advance(ofMinutes(1));

            trips.switchTo(ClusterKit.application().entity(NewTrip.class, NewTrip::new));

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

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_run_that_gets_stuck_times_out_with_the_step_and_the_reason(boolean hasKey) {
        CompletionStage<Plan> outcome = run("stuck", hasKey, ofMinutes(5));

        assertThatThrownBy(() -> await(outcome)).isInstanceOfSatisfying(AskTimeout.class, timeout -> {
            assertThat(timeout.progress())
                    .startsWith("the workflow is stuck at step [act]: ")
                    .contains("broken");
            assertThat(timeout.outcome()).isEqualTo(RequestOutcome.UNKNOWN);
            assertThat(timeout.timeout()).isGreaterThan(ofMinutes(5).minusMillis(100));
            assertThat(timeout.safeMessage()).doesNotContain("broken");
        });
    }

    @Test
    void a_wait_for_a_workflow_that_is_already_stuck_times_out_with_the_reason() {
        bid.await(Bid.start(Plan.of("stuck")));
        app.advance(ofMinutes(1));

        assertThatThrownBy(() -> bid.await(Bid.end()))
                .isInstanceOf(AskTimeout.class)
                .hasMessageContaining("the workflow is stuck at step [act]");
    }

    @Test
    void the_entity_kit_reports_a_stuck_workflow_in_the_same_way() {
        EntityKit<Bid> kit = EntityKit.of(() -> new Bid(charges), "17");
        Outcome<Plan> outcome = kit.ask(Bid.run(Plan.of("stuck")));

        kit.advance(ofMinutes(1));

        assertThatThrownBy(outcome::reply)
                .isInstanceOf(AskTimeout.class)
                .hasMessageContaining("the workflow is stuck at step [act]");
    }

    @Test
    void the_caller_of_a_stuck_workflow_gets_the_outcome_of_its_repair() {
        CompletionStage<Plan> outcome = run("stuck", false, ofMinutes(5));
        app.advance(ofMinutes(1));

        assertThat(bid.await(Bid.status()).phase()).isEqualTo(Phase.STUCK);
        bid.await(Bid.undo("given up"));

        assertThatThrownBy(() -> await(outcome))
                .isInstanceOf(RequestRejected.class)
                .hasMessage(UNDONE_TEXT);
    }

    @Test
    @Tag("slow")
    void a_run_with_a_key_charges_once_under_faults() {
        ClusterKit.explore(10, HashSet<String>::new, RunWorkflowTest::node, (charged, faulty) -> {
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

    @ParameterizedTest
    @CsvSource({"false,0", "false,1", "false,2", "true,0", "true,1", "true,2"})
    void a_run_from_an_outbox_is_not_repeated_after_an_erasure(boolean joins, long seed) {
        try (ClusterKit shop = ClusterKit.of(node(charges), seed)) {
            EntityRef<Bid> awaited = shop.entity(Bid.class, "1");
            if (joins) {
                var unused = awaited.ask(Bid.run(Plan.of("pause")), ofSeconds(1));
                shop.advance(ofSeconds(2));
            }
            shop.entity(Order.class, "1").await(Order.start(Plan.of("pause")));
            shop.advance(ofSeconds(joins ? 17 : 19));

            shop.restart();
            shop.await(awaited.ask(Bid.end(), ofMinutes(1)));
            shop.await(awaited.ask(Bid.forget(), ofMinutes(1)));
            shop.advance(ofMinutes(2));

            assertThat(charges).hasSize(1);
            assertThat(shop.entity(Order.class, "1").await(Order.status()).phase())
                    .isEqualTo(Phase.DONE);
            assertThat(shop.ids(Bid.class)).isEmpty();
        }
    }

    @Test
    void the_exception_of_a_step_or_of_a_child_does_not_reach_the_caller() {
        assertThatThrownBy(() -> await(app.entity(Leak.class, "a").ask(Leak.run(Plan.of("call")), ofMinutes(1))))
                .hasMessage(UNDONE_TEXT);
        assertThatThrownBy(() -> await(run("child-fails", false, ofMinutes(1)))).hasMessage(UNDONE_TEXT);
        assertThat(bid.await(Bid.status()).detail()).contains("secret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "child-refuses", "branches"})
    void a_refusal_without_a_code_reaches_the_caller(String action) {
        assertThatThrownBy(() -> await(run(action, false, ofMinutes(1)))).hasMessage("no");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_undone_run_has_been_applied(boolean hasKey) {
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> await(run("ask", hasKey, ofMinutes(1))))
                    .isInstanceOfSatisfying(
                            RequestRejected.class,
                            rejected -> assertThat(rejected.outcome()).isEqualTo(RequestOutcome.APPLIED));
            app.restart();
        }
    }

    @Test
    void an_undone_run_from_an_outbox_has_been_applied() {
        app.entity(Buyer.class, "1").await(new Buyer.Buy());

        app.advance(ofMinutes(1));

        Object outcome = app.state(Buyer.class, "1");
        assertThat(outcome).isEqualTo("APPLIED");
    }

    @ParameterizedTest
    @ValueSource(strings = {"key-reused", "built-in"})
    void a_rejection_that_muster_has_written_does_not_reach_the_caller(String action) {
        assertThatThrownBy(() -> await(run(action, false, ofMinutes(1)))).hasMessage(UNDONE_TEXT);
    }

    @Test
    void the_path_of_a_branch_is_in_the_status_but_not_in_the_rejection() {
        EntityRef<Reserve> reserve = app.entity(Reserve.class, "1");

        assertThatThrownBy(() -> reserve.await(Reserve.run("plan"))).hasMessage("no");
        assertThat(reserve.await(Reserve.status()).detail()).isEqualTo("[reserve/supplier] no");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_retry_after_forget_gets_neither_a_second_run_nor_the_erased_plan(boolean joinsOutboxRun) {
        if (joinsOutboxRun) {
            app.entity(Order.class, "17").await(Order.start(Plan.of("pause")));
            app.advance(ofSeconds(1));
        }
        OnceRef<Bid> keyed = bid.once("key", app.now());
        await(keyed.ask(Bid.run(Plan.of("pause")), ofMinutes(1)));

        await(bid.ask(Bid.forget(), ofMinutes(1)));
        for (int round = 0; round < 2; round++) {
            assertThatThrownBy(() -> keyed.await(Bid.run(Plan.of("pause")))).isInstanceOf(RequestForgotten.class);
            app.restart();
        }

        assertThat(charges).hasSize(1);
        assertThat(bid.await(Bid.status()).phase()).isEqualTo(Phase.NEW);
        app.advance(ofMinutes(61));
        assertThat(app.ids(Bid.class)).isEmpty();
    }

    @Test
    void a_run_that_is_resent_after_a_passivation_does_not_restart_an_erased_workflow() {
        EntitySettings settings = EntitySettings.defaults().withPassivateAfter(ofSeconds(1));
        int forgotten = 0;
        for (int seed = 1; seed <= 10; seed++) {
            Set<String> keys = new HashSet<>();
            try (ClusterKit kit =
                    ClusterKit.of(ClusterKit.application().entity(Bid.class, () -> new Bid(keys), settings), seed)) {
                EntityRef<Bid> waiting = kit.entity(Bid.class, "1");
                CompletableFuture<Throwable> failure = waiting.ask(Bid.run(Plan.of("pause")), ofMinutes(5))
                        .handle((plan, thrown) -> thrown instanceof CompletionException ? thrown.getCause() : thrown)
                        .toCompletableFuture();
                for (int millis = 0; millis < 5_000 && !kit.trace().contains("stopped before it replied"); millis++) {
                    kit.advance(Duration.ofMillis(1));
                }
                waiting.await(Bid.undo("canceled"));
                waiting.await(Bid.end());

                waiting.await(Bid.forget());
                kit.advance(ofMinutes(1));

                assertThat(keys).hasSize(1);
                assertThat(kit.ids(Bid.class)).isEmpty();
                forgotten += failure.join() instanceof RequestForgotten ? 1 : 0;
            }
        }
        assertThat(forgotten).as("runs that were resent after the erasure").isPositive();
    }

    @Test
    void a_new_run_can_reuse_the_id_but_not_the_key_after_forget() {
        await(run("pause", true, ofMinutes(1)));
        bid.await(Bid.forget());

        assertThatThrownBy(() -> await(run("pause", true, ofMinutes(1)))).isInstanceOf(RequestForgotten.class);
        assertThat(await(bid.once("other").ask(Bid.run(Plan.of("pause")), ofMinutes(1))))
                .isEqualTo(PAID);
        assertThat(charges).hasSize(2);
    }

    @Test
    void a_run_joins_although_its_key_is_older_than_a_discarded_reply() {
        EntityRef<Poll> poll = app.entity(Poll.class, "1");
        Instant firstTried = app.now();
        poll.await(Poll.start(300));
        for (int vote = 0; vote < 300; vote++) {
            app.advance(ofSeconds(1));
            poll.once("vote-" + vote).await(new Poll.Vote());
        }

        assertThat(poll.once("run", firstTried).await(Poll.run(300))).isZero();
    }

    @Wire("Trip")
    private static final class BriefTrip extends Workflow<BriefTrip, OldTrip.Plan> {
        BriefTrip() {
            forgetAfter(Duration.ZERO);
            step("travel", plan -> pause(ofMinutes(10)));
        }
    }

    @Test
    void a_joined_workflow_is_kept_for_retries_if_a_later_release_erases_it() {
        try (ClusterKit trips = ClusterKit.of(ClusterKit.application().entity(OldTrip.class, OldTrip::new), 1)) {
            OldTrip.Plan plan = new OldTrip.Plan("rome");
            trips.entity(OldTrip.class, "1").await(OldTrip.start(plan));
            var unused = trips.entity(OldTrip.class, "1").ask(OldTrip.run(plan), ofSeconds(1));
            trips.advance(ofSeconds(5));

            trips.switchTo(ClusterKit.application().entity(BriefTrip.class, BriefTrip::new));
            trips.advance(ofMinutes(30));

            assertThat(trips.entity(BriefTrip.class, "1")
                            .await(BriefTrip.status())
                            .phase())
                    .isEqualTo(Phase.DONE);
        }
    }

    @Test
    void a_run_with_a_key_cannot_wait_longer_than_the_workflow_is_kept() {
        assertThatThrownBy(() -> run("pause", true, ofHours(2))).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void a_wait_in_the_entity_kit_ends_as_unknown() {
        EntityKit<Check> kit = EntityKit.of(Check::new, "1");
        Outcome<WorkflowStatus> end = kit.ask(Check.end());

        kit.advance(ofMinutes(1));

        assertThat(end.rejectionCode()).contains("unknown-workflow");
    }

    private static final class Pair extends Workflow<Pair, String> {
        Pair(CompletableFuture<Void> service) {
            parallel("both", rejectedBranch("a", service), rejectedBranch("b", service));
        }

        private WorkflowStep<String, ?> rejectedBranch(String name, CompletableFuture<Void> service) {
            return branch(
                    name,
                    plan -> call(
                            key -> service.thenCompose(done -> failedFuture(RequestRejected.withCode(name, name)))));
        }
    }

    @Test
    void the_code_and_the_reason_come_from_the_same_branch() {
        CompletableFuture<Void> service = new CompletableFuture<>();
        EntityKit<Pair> kit = EntityKit.of(() -> new Pair(service), "1");
        Outcome<String> outcome = kit.ask(Pair.run("plan"));

        service.complete(null);
        kit.advance(ofSeconds(1));

        String code = outcome.rejectionCode().orElseThrow();
        assertThat(outcome.rejection()).contains(code);
    }

    private static final class Helpers extends Workflow<Helpers, String> {
        Helpers() {
            step("refuse", item -> refuse("%s is sold out", item));
        }

        @SuppressWarnings("AnnotateFormatMethod") // As an application would write it.
        private WorkflowAction<Void> refuse(String format, Object... values) {
            return refuse(format.formatted(values));
        }
    }

    @Test
    void an_applications_own_overload_of_refuse_is_still_chosen() {
        assertThat(EntityKit.of(Helpers::new, "1").ask(Helpers.run("milk")).rejection())
                .contains("milk is sold out");
    }
}
