package dev.muster.sharding;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.muster.entityapi.json.FailureProblem;
import dev.muster.sharding.bridge.OutsideCalls;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A key from outside the cluster is bound to the content of its first request. */
@Tag("slow")
@Tag("real-time")
class OutsideCallsTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static ActorTestKit node;
    private static Sharding sharding;

    static final class Parrot extends DurableEntity<Parrot, String> {
        record Refuse(String reason) implements Request<Parrot, Void> {}

        record Nest(List<Nest> inner) implements Request<Parrot, Void> {}

        Parrot() {
            super("");
            checkRequests((request, context) -> {
                if (context.get("banned").isPresent()) {
                    throw RequestRejected.withCode("forbidden", "banned");
                }
            });
            on(Nest.class, nest -> reject("no"));
            on(Refuse.class, refuse -> reject(refuse.reason()));
        }
    }

    static final class Errand extends Workflow<Errand, Errand.Plan> {
        record Plan(long cents) {}

        Errand() {
            step("wait", plan -> pause(Duration.ofHours(1)));
        }
    }

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        node = TestNode.start(snapshots, Map.of());
        EntitySettings brief =
                TestNode.PATIENT.withPassivateAfter(Duration.ofMillis(100)).withSnapshotEvery(3);
        sharding = Sharding.start(
                node.system(),
                List.of(
                        new EntityType<>(Purse.class, Purse::new, brief),
                        new EntityType<>(Shelf.class, Shelf::new, brief),
                        new EntityType<>(Counter.class, Counter::new, brief),
                        new EntityType<>(Parrot.class, Parrot::new, brief),
                        new EntityType<>(Errand.class, Errand::new, brief)),
                ShardingSettings.defaults().withShards(8));
    }

    @AfterAll
    static void stop() {
        node.shutdownTestKit();
    }

    @Test
    void a_key_stays_bound_to_its_content_after_recovery_from_events_and_from_a_snapshot() {
        EntityRef<Purse> purse = sharding.entity(Purse.class, "outside-a");
        assertThat(send(purse, "k", new Purse.Deposit(1))).isEqualTo(1);

        for (int round = 0; round < 2; round++) {
            await().atMost(LONG).until(() -> Purse.GONE.remove(purse.id()));
            assertReused(() -> send(purse, "k", new Purse.Deposit(2)));
            assertThat(send(purse, "k", new Purse.Deposit(1))).isEqualTo(1);
            for (int deposit = 0; deposit < 5; deposit++) {
                purse.await(new Purse.Deposit(10));
            }
        }

        assertThat(purse.await(new Purse.Balance())).isEqualTo(101);
    }

    @Test
    void a_stored_rejection_is_bound_to_its_content() {
        EntityRef<Purse> purse = sharding.entity(Purse.class, "outside-b");
        assertThatThrownBy(() -> send(purse, "k", new Purse.Withdraw(30))).hasMessage("only 0 left");
        purse.await(new Purse.Deposit(100));
        await().atMost(LONG).until(() -> Purse.GONE.remove(purse.id()));

        assertReused(() -> send(purse, "k", new Purse.Withdraw(20)));
        assertThatThrownBy(() -> send(purse, "k", new Purse.Withdraw(30)))
                .hasMessage("only 0 left")
                .matches(failure -> ((EntityException) failure).reason() != FailureReason.KEY_REUSED);
    }

    @Test
    void a_durable_entity_keeps_the_content_of_a_key_with_later_states() {
        EntityRef<Shelf> shelf = sharding.entity(Shelf.class, "outside-c");
        send(shelf, "k", new Shelf.Put(new Shelf.Book("one")));
        shelf.await(new Shelf.Put(new Shelf.Book("two")));
        await().atMost(LONG).until(() -> Shelf.PASSIVATED.contains("outside-c=0"));

        assertReused(() -> send(shelf, "k", new Shelf.Put(new Shelf.Book("three"))));
        assertThat(send(shelf, "k", new Shelf.Put(new Shelf.Book("one")))).isEqualTo(1);
    }

    @Test
    void a_key_that_started_a_workflow_is_bound_to_its_plan() {
        EntityRef<Errand> errand = sharding.entity(Errand.class, "outside-d");
        send(errand, "k", Workflow.start(new Errand.Plan(1)));

        send(errand, "k", Workflow.start(new Errand.Plan(1)));
        assertReused(() -> send(errand, "k", Workflow.start(new Errand.Plan(2))));
    }

    @Test
    void a_key_of_another_request_class_is_reused() {
        EntityRef<Purse> purse = sharding.entity(Purse.class, "outside-e");
        purse.once("k").await(new Purse.Deposit(1));

        assertReused(() -> send(purse, "k", new Purse.Withdraw(1)));
    }

    @Test
    void once_shares_the_keys_and_their_contents() {
        EntityRef<Purse> purse = sharding.entity(Purse.class, "outside-f");
        send(purse, "outside", new Purse.Deposit(1));
        purse.once("inside").await(new Purse.Deposit(10));

        assertThat(purse.once("outside").await(new Purse.Deposit(1))).isEqualTo(1);
        assertThat(send(purse, "inside", new Purse.Deposit(10))).isEqualTo(11);
        assertReused(() -> purse.once("outside").await(new Purse.Deposit(500)));
        assertReused(() -> send(purse, "inside", new Purse.Deposit(500)));
        assertThat(purse.await(new Purse.Balance())).isEqualTo(11);
    }

    @Test
    void a_handler_cannot_imitate_a_reused_key() {
        EntityRef<Parrot> parrot = sharding.entity(Parrot.class, "outside-g");
        assertThatThrownBy(() -> send(parrot, "k", new Parrot.Refuse("no"))).hasMessage("no");
        String text = catchThrowable(() -> send(parrot, "k", new Parrot.Refuse("never")))
                .getMessage();

        assertThatThrownBy(() -> send(parrot, "other", new Parrot.Refuse(text)))
                .hasMessageContaining("has already used the idempotency key [k]")
                .matches(failure -> ((EntityException) failure).reason() != FailureReason.KEY_REUSED);
    }

    @Test
    void a_key_from_the_future_differs_from_a_rejection_by_the_handler() {
        EntityRef<Purse> purse = sharding.entity(Purse.class, "outside-h");

        assertThatExceptionOfType(RequestRejected.class)
                .isThrownBy(
                        () -> purse.once("k", Instant.now().plusSeconds(3600)).await(new Purse.Deposit(1)))
                .withNoCause()
                .matches(failure -> failure.reason() == FailureReason.KEY_FROM_THE_FUTURE);
    }

    @Test
    void a_stored_reply_is_repeated_only_for_its_principal() {
        EntityRef<Purse> purse = sharding.entity(Purse.class, "outside-i");
        sendAs("ann", purse, "k", new Purse.Deposit(1));

        assertReused(() -> sendAs("bob", purse, "k", new Purse.Deposit(1)));
        await().atMost(LONG).until(() -> Purse.GONE.remove(purse.id()));
        assertReused(() -> sendAs("bob", purse, "k", new Purse.Deposit(1)));
        assertReused(() -> send(purse, "k", new Purse.Deposit(1)));
        assertThat(sendAs(
                        "ann",
                        purse.withContext(RequestContext.empty().withIncidental("correlation", "2")),
                        "k",
                        new Purse.Deposit(1)))
                .isEqualTo(1);
    }

    @Test
    void the_key_of_an_anonymous_caller_is_refused_for_a_principal() {
        EntityRef<Purse> purse = sharding.entity(Purse.class, "outside-j");
        send(purse, "k", new Purse.Deposit(1));
        await().atMost(LONG).until(() -> Purse.GONE.remove(purse.id()));

        assertReused(() -> sendAs("ann", purse, "k", new Purse.Deposit(1)));
    }

    @Test
    void the_key_of_a_principal_stays_bound_to_its_context() {
        EntityRef<Purse> purse = sharding.entity(Purse.class, "outside-m");
        EntityRef<Purse> acme = purse.withContext(RequestContext.of("tenant", "acme"));
        sendAs("ann", acme, "k", new Purse.Deposit(1));
        await().atMost(LONG).until(() -> Purse.GONE.remove(purse.id()));

        assertReused(() ->
                sendAs("ann", purse.withContext(RequestContext.of("tenant", "other")), "k", new Purse.Deposit(1)));
        assertReused(() -> sendAs("bob", acme, "k", new Purse.Deposit(1)));
        assertThat(sendAs("ann", acme, "k", new Purse.Deposit(1))).isEqualTo(1);
    }

    @Test
    void only_java_code_can_repeat_the_request_of_a_principal_without_a_context() {
        EntityRef<Purse> purse = sharding.entity(Purse.class, "outside-n");
        EntityRef<Purse> anns = purse.withContext(RequestContext.of("user", "ann"));
        sendAs("ann", anns, "with", new Purse.Deposit(1));
        sendAs("ann", purse, "without", new Purse.Deposit(1));
        purse.once("inside").await(new Purse.Deposit(1));

        assertThat(anns.once("with").await(new Purse.Deposit(1))).isEqualTo(1);
        assertThat(purse.once("without").await(new Purse.Deposit(1))).isEqualTo(2);
        assertThat(askLikeRoute(anns, "with")).isEqualTo(1);
        assertReused(() -> askLikeRoute(purse, "without"));
        assertReused(() -> sendAs("ann", purse, "inside", new Purse.Deposit(1)));
    }

    @Test
    void a_refused_caller_has_an_unknown_outcome_only_with_its_own_key() {
        EntityRef<Parrot> parrot = sharding.entity(Parrot.class, "outside-k");
        EntityRef<Parrot> banned = parrot.withContext(RequestContext.of("banned", "yes"));
        assertThatThrownBy(() -> sendAs("ann", parrot, "k", new Parrot.Refuse("no")))
                .hasMessage("no");

        assertThatThrownBy(() -> sendAs("bob", banned, "k", new Parrot.Refuse("no")))
                .hasMessage("banned");
        assertThatThrownBy(() -> sendAs("ann", banned, "k", new Parrot.Refuse("no")))
                .isInstanceOf(RequestForgotten.class);
    }

    @Test
    void a_request_over_a_limit_is_not_applied_and_gets_status_413() {
        EntityRef<Parrot> parrot = sharding.entity(Parrot.class, "outside-l");
        Parrot.Nest deep = new Parrot.Nest(List.of());
        for (int depth = 0; depth < 100; depth++) {
            deep = new Parrot.Nest(List.of(deep));
        }

        for (Request<Parrot, Void> request : List.of(deep, new Parrot.Refuse("x".repeat(17 << 20)))) {
            for (ThrowingCallable call : List.<ThrowingCallable>of(
                    () -> parrot.await(request), () -> parrot.once("k").await(request), () -> parrot.tell(request))) {
                FailureProblem problem = FailureProblem.of(
                        (EntityException) catchThrowable(call), FailureProblem.Place.CONTROLLER, Map.of());

                assertThat(problem.status() + " " + problem.outcomeText()).isEqualTo("413 not-applied");
            }
        }
    }

    private static long askLikeRoute(EntityRef<Purse> purse, String key) {
        return OutsideCalls.once(purse, new OutsideCalls.Key(key, Instant.now()), null)
                .await(new Purse.Deposit(1));
    }

    private static void assertReused(ThrowingCallable call) {
        assertThatExceptionOfType(RequestRejected.class)
                .isThrownBy(call)
                .matches(failure -> failure.reason() == FailureReason.KEY_REUSED);
    }

    private static <E extends Entity<E>, R> R send(EntityRef<E> entity, String key, Request<E, R> request) {
        return sendAs(null, entity, key, request);
    }

    private static <E extends Entity<E>, R> R sendAs(
            String principal, EntityRef<E> entity, String key, Request<E, R> request) {
        OutsideCalls.Sent sent = new OutsideCalls.Sent(
                request.getClass().getSimpleName(), ("\"" + request + "\"").getBytes(UTF_8), principal);
        return EntityException.joinAndUnwrap(
                OutsideCalls.askOnce(entity, request, sent, new OutsideCalls.Key(key, Instant.now()), LONG, null));
    }
}
