package dev.muster.runtime.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Collected;
import dev.muster.runtime.CronSchedule;
import dev.muster.runtime.Node;
import dev.muster.runtime.consumer.ConsumerKit;
import dev.muster.runtime.context.Ledger.Note;
import dev.muster.runtime.context.Ledger.Noted;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventWithContext;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestForgotten;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Sent;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.bridge.OutsideCalls;
import dev.muster.sharding.testkit.simulation.CurrentSimulation;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rules of request contexts, in the test kits. */
@Tag("extended")
class RequestContextTest {
    private static final RequestContext ANN = RequestContext.of("user", "ann").with("tenant", "acme");
    private static final RequestContext BOB = RequestContext.of("user", "bob").with("tenant", "other");

    private static Node.Builder application() {
        return Node.named("contexts")
                .entity(
                        Ledger.class,
                        Ledger::new,
                        EntitySettings.defaults().withGroupCommit().withSnapshotEvery(3))
                .entity(Audit.class, Audit::new);
    }

    private static EntityRef<Ledger> ledger(ApplicationKit kit, String id, RequestContext context) {
        return kit.entity(Ledger.class, id).withContext(context);
    }

    private static List<String> notes(ApplicationKit kit, String id) {
        return ((Ledger.State) kit.state(Ledger.class, id)).notes();
    }

    @Test
    void all_work_that_a_request_causes_has_its_context() {
        try (ApplicationKit kit = ApplicationKit.of(application(), 1)) {
            ledger(kit, "a", ANN).await(new Ledger.Spread("b"));
            kit.advance(Duration.ofMinutes(1));

            assertThat(notes(kit, "a"))
                    .containsExactlyInAnyOrder(
                            "pipe:ann", "blocking as ann:ann", "timer:ann", "reminder:ann", "reply:ann");
            assertThat(notes(kit, "b"))
                    .containsExactlyInAnyOrder("tell:ann", "ask:ann", "once:ann", "message:ann", "action:ann");
        }
    }

    @Test
    void no_request_sees_the_context_of_another_under_group_commit_and_faults() {
        ApplicationKit.explore(20, RequestContextTest::application, kit -> {
            kit.injectFaults();
            List<String> users = List.of("ann", "bob", "nobody");
            Map<String, CompletionStage<String>> replies = new LinkedHashMap<>();
            for (int index = 0; index < 30; index++) {
                String user = users.get(index % 3);
                RequestContext context =
                        user.equals("nobody") ? RequestContext.empty() : RequestContext.of("user", user);
                replies.put(
                        index + " " + user,
                        ledger(kit, "a", context).once("k" + index).ask(new Note(user), Duration.ofHours(1)));
            }

            replies.forEach((key, reply) -> assertThat(key).endsWith(" " + kit.await(reply)));
            kit.settle();
            assertThat(notes(kit, "a")).hasSize(30).containsOnly("ann:ann", "bob:bob", "nobody:nobody");
        });
    }

    @Test
    void a_workflow_keeps_the_context_of_its_start_through_faults_signals_and_children() {
        ApplicationKit.explore(10, RequestContextTest::application, kit -> {
            EntityRef<Audit> audit = kit.entity(Audit.class, "w");
            audit.withContext(ANN).await(Workflow.start(new Audit.Plan("a", false, List.of())));
            kit.restart();
            audit.withContext(BOB).await(new Audit.Approve());
            kit.injectFaults();
            kit.advance(Duration.ofHours(3));
            kit.stopFaults();
            kit.advance(Duration.ofHours(3));

            assertThat(audit.withContext(BOB)
                            .await(Workflow.<Audit, Audit.Plan>awaitResult())
                            .plan()
                            .seen())
                    .containsExactly("ann", "approved by bob", "ann", "ann", "ann", "ann", "ann");
            assertThat(audit.withContext(BOB).await(new Audit.WhoAmI())).isEqualTo("bob");
        });
    }

    @Test
    void a_repair_without_a_context_is_checked_unless_an_operator_sends_it() {
        try (ApplicationKit kit = ApplicationKit.of(application(), 1)) {
            EntityRef<Audit> audit = kit.entity(Audit.class, "w");
            audit.withContext(ANN).await(Workflow.start(new Audit.Plan("a", false, List.of())));

            assertThatThrownBy(() -> audit.await(Workflow.undo("forged"))).hasMessage("sign in first");
            kit.await(OutsideCalls.askUnchecked(
                    CurrentSimulation.entity(Audit.class, "w"), Workflow.undo("stuck"), null));
            kit.advance(Duration.ofMinutes(1));

            assertThat(audit.withContext(ANN)
                            .await(Workflow.<Audit, Audit.Plan>status())
                            .phase())
                    .isEqualTo(WorkflowStatus.Phase.UNDONE);
        }
    }

    @Test
    void a_permission_that_ends_cuts_off_watches_but_not_the_child_that_is_running() {
        Set<String> revoked = new HashSet<>();
        Node.Builder application =
                Node.named("contexts").entity(Ledger.class, Ledger::new).entity(Audit.class, () -> new Audit(revoked));
        try (ApplicationKit kit = ApplicationKit.of(application, 1)) {
            EntityRef<Audit> audit = kit.entity(Audit.class, "w").withContext(ANN);
            Audit.Plan plan = new Audit.Plan("a", false, List.of());
            audit.await(Workflow.start(plan));
            audit.await(new Audit.Approve());
            kit.advance(Duration.ofMinutes(90));
            Collected<String> earlier = kit.collect(audit.watch(new Audit.WhoAmI()));
            kit.advance(Duration.ofSeconds(1));

            revoked.add("ann");
            Collected<String> later = kit.collect(audit.watch(new Audit.WhoAmI()));
            kit.advance(Duration.ofSeconds(1));

            assertThat(earlier.failure()).containsInstanceOf(RequestRejected.class);
            assertThat(later.failure()).containsInstanceOf(RequestRejected.class);
            assertThatThrownBy(() -> audit.await(Workflow.run(plan))).isInstanceOf(RequestForgotten.class);
            kit.advance(Duration.ofHours(1));
            assertThat(audit.withContext(BOB)
                            .await(Workflow.<Audit, Audit.Plan>status())
                            .phase())
                    .isEqualTo(WorkflowStatus.Phase.DONE);
        }
    }

    @Test
    void a_retry_with_another_correlation_id_does_not_erase_the_entity_again() {
        ApplicationKit.explore(20, RequestContextTest::application, kit -> {
            ledger(kit, "a", ANN).await(new Ledger.Claim("acme"));
            Instant firstTried = kit.now();
            // A slow write makes the other requests queue behind it.
            ledger(kit, "a", ANN).tell(new Note("first"));
            CompletionStage<Void> first = ledger(kit, "a", ANN.withIncidental("call", "1"))
                    .once("close", firstTried)
                    .ask(new Ledger.Erase());
            CompletionStage<String> note = ledger(kit, "a", ANN).ask(new Note("kept"));
            CompletionStage<Void> retry = ledger(kit, "a", ANN.withIncidental("call", "2"))
                    .once("close", firstTried)
                    .ask(new Ledger.Erase());
            CompletionStage<Void> undeclared = ledger(kit, "a", ANN.with("call", "3"))
                    .once("close", firstTried)
                    .ask(new Ledger.Erase());
            CompletionStage<Void> foreign =
                    ledger(kit, "a", BOB).once("close", firstTried).ask(new Ledger.Erase());

            kit.await(first);
            kit.await(note);
            kit.await(retry);
            for (CompletionStage<Void> other : List.of(undeclared, foreign)) {
                assertThatThrownBy(() -> kit.await(other))
                        .cause()
                        .isInstanceOfSatisfying(
                                RequestRejected.class,
                                refusal -> assertThat(refusal.outcome()).isEqualTo(RequestOutcome.UNKNOWN));
            }
            assertThat(notes(kit, "a")).containsExactly("kept:ann");
        });
    }

    @Test
    void a_refusal_that_comes_too_late_for_its_caller_does_not_reach_another_with_the_same_key() {
        try (ApplicationKit kit = ApplicationKit.of(application(), 1)) {
            ledger(kit, "a", ANN).await(new Ledger.Claim("acme"));
            Instant firstTried = kit.now();

            ledger(kit, "a", ANN).tell(new Note("first"));
            ledger(kit, "a", ANN).tell(new Note("second"));
            CompletionStage<String> refused =
                    ledger(kit, "a", BOB).once("k", firstTried).ask(new Note("x"), Duration.ofMillis(45));
            CompletionStage<String> accepted =
                    ledger(kit, "a", ANN).once("k", firstTried).ask(new Note("x"));

            assertThat(kit.await(accepted)).isEqualTo("ann");
            assertThatThrownBy(() -> kit.await(refused)).hasCauseInstanceOf(RequestRejected.class);
        }
    }

    static final class Fragile extends Workflow<Fragile, String> {
        Fragile() {
            checkRequests((request, context) -> {
                if (request.equals(Workflow.retry())) {
                    throw new RequestRejected("for operators only");
                }
            });
            step("ask", plan -> ask(Ledger.class, plan, new Note("step"))).keep((plan, reply) -> {
                throw new IllegalStateException("cannot keep it");
            });
        }
    }

    @Test
    void a_check_does_not_keep_a_workflow_from_reporting_that_it_is_stuck() {
        try (ApplicationKit kit = ApplicationKit.of(application().entity(Fragile.class, Fragile::new), 1)) {
            EntityRef<Fragile> fragile = kit.entity(Fragile.class, "w");

            fragile.await(Workflow.start("a"));
            kit.advance(Duration.ofSeconds(5));

            assertThat(fragile.await(Workflow.<Fragile, String>status()).phase())
                    .isEqualTo(WorkflowStatus.Phase.STUCK);
        }
    }

    @Test
    void schedules_and_erasure_handlers_can_send_a_context() {
        Node.Builder application = application()
                .schedule(CronSchedule.of(
                                "audits",
                                "0 */6 * * *",
                                ZoneOffset.UTC,
                                Audit.class,
                                time -> "at-" + time.getHour(),
                                time -> Workflow.start(new Audit.Plan("scheduled", true, List.of())))
                        .withoutBacklog()
                        .withContext(RequestContext.of("user", "cron")))
                .consumer("cleanup", Ledger.class, (event, to) -> {}, (erasure, to) -> {
                    to.withContext(ANN).send(Ledger.class, "derived", new Note("erased"));
                    to.send(Ledger.class, "derived", new Note("plain"));
                });
        try (ApplicationKit kit = ApplicationKit.of(application, 1)) {
            ledger(kit, "a", ANN).await(new Note("personal"));
            kit.advance(Duration.ofMinutes(1));
            ledger(kit, "a", ANN).await(new Ledger.Erase());
            kit.advance(Duration.ofHours(19));

            assertThat(notes(kit, "scheduled")).containsExactly("step:cron", "step:cron", "step:cron");
            assertThat(notes(kit, "derived")).containsExactly("erased:ann", "plain:nobody");
        }
    }

    @Test
    void the_check_refuses_asks_tells_watches_and_messages_of_another_tenant() {
        try (ApplicationKit kit = ApplicationKit.of(application(), 1)) {
            ledger(kit, "a", ANN).await(new Ledger.Claim("acme"));
            EntityRef<Ledger> foreign = ledger(kit, "a", BOB);

            assertThatThrownBy(() -> foreign.await(new Note("ask")))
                    .isInstanceOfSatisfying(
                            RequestRejected.class,
                            rejected -> assertThat(rejected.code()).contains("forbidden"));
            foreign.tell(new Note("tell"));
            Collected<List<String>> watched = kit.collect(foreign.watch(new Ledger.Notes()));
            ledger(kit, "b", BOB).await(new Ledger.SendAs("a", "other"));
            kit.settle();

            assertThat(watched.failure()).containsInstanceOf(RequestRejected.class);
            assertThat(notes(kit, "a")).containsExactly("claimed");
            assertThat(notes(kit, "b")).containsExactly("another tenant:nobody");
        }
    }

    @Test
    void a_refused_caller_neither_gets_a_stored_reply_nor_uses_up_a_key() {
        try (ApplicationKit kit = ApplicationKit.of(application(), 1)) {
            ledger(kit, "a", ANN).await(new Ledger.Claim("acme"));

            assertThatThrownBy(() -> ledger(kit, "a", BOB).once("k").await(new Note("x")))
                    .isInstanceOf(RequestRejected.class);
            assertThat(ledger(kit, "a", ANN).once("k").await(new Note("x"))).isEqualTo("ann");
            assertThatThrownBy(() -> ledger(kit, "a", BOB).once("k").await(new Note("x")))
                    .isInstanceOf(RequestForgotten.class);
        }
    }

    @Test
    void a_check_that_throws_fails_only_its_request() {
        try (ApplicationKit kit = ApplicationKit.of(application(), 1)) {
            for (int attempt = 0; attempt < 5; attempt++) {
                assertThatThrownBy(
                                () -> ledger(kit, "a", ANN.with("broken", "")).await(new Note("x")))
                        .isInstanceOf(EntityFailed.class)
                        .hasMessageContaining("checkRequests");
            }

            assertThat(ledger(kit, "a", ANN).await(new Note("x"))).isEqualTo("ann");
        }
    }

    @Test
    void watchers_with_different_contexts_get_their_own_replies_beyond_the_limit_of_queries() {
        try (ApplicationKit kit = ApplicationKit.of(application(), 1)) {
            Map<String, Collected<String>> watches = new LinkedHashMap<>();
            for (int index = 0; index < 1010; index++) {
                watches.put(
                        "u" + index,
                        kit.collect(ledger(kit, "a", RequestContext.of("user", "u" + index))
                                .watch(new Ledger.WhoAmI())));
            }
            watches.put("nobody", kit.collect(kit.entity(Ledger.class, "a").watch(new Ledger.WhoAmI())));
            kit.advance(Duration.ofSeconds(2));

            watches.forEach((user, replies) -> assertThat(replies.elements()).containsExactly(user));
        }
    }

    @Test
    void feeds_and_consumers_get_only_the_stored_keys() {
        List<Map<String, String>> consumed = new ArrayList<>();
        Node.Builder application = application().consumer("copy", Ledger.class, (event, sender) -> {
            if (event.entityId().equals("a")) {
                consumed.add(event.context());
                sender.send(Ledger.class, "copy", new Note("copied"));
            }
        });
        try (ApplicationKit kit = ApplicationKit.of(application, 1)) {
            ledger(kit, "a", ANN).await(new Note("stored"));
            kit.settle();
            kit.restart();
            Collected<EventWithContext<Noted>> feed = kit.collectValues(
                    kit.eventsOf(Ledger.class, "a").withContexts().after(0));
            kit.settle();
            ledger(kit, "a", BOB).await(new Note("live"));
            ledger(kit, "a", RequestContext.empty()).await(new Note("plain"));
            kit.settle();

            assertThat(feed.elements())
                    .extracting(event -> event.context().asMap())
                    .containsExactly(Map.of("user", "ann"), Map.of("user", "bob"), Map.of());
            assertThat(consumed).containsOnly(Map.of("user", "ann"), Map.of("user", "bob"), Map.of());
            assertThat(notes(kit, "copy")).containsExactly("copied:ann", "copied:bob", "copied:nobody");
        }
    }

    @Test
    void the_unit_test_kits_pass_the_context_on() {
        EntityKit<Ledger> kit = EntityKit.of(Ledger::new, "a");
        List<Map<String, String>> consumed = new ArrayList<>();
        ConsumerKit<Ledger, Noted> consumer =
                ConsumerKit.of(Ledger.class, (event, sender) -> consumed.add(event.context()));

        kit.ask(ANN, new Ledger.Spread("b"));
        consumer.read(kit);

        assertThat(kit.sent()).hasSize(5).extracting(Sent::context).containsOnly(ANN);
        assertThat(kit.eventsWithContexts())
                .extracting(EventWithContext::context)
                .containsExactly(RequestContext.of("user", "ann"));
        assertThat(consumed).containsExactly(Map.of("user", "ann"));
    }
}
