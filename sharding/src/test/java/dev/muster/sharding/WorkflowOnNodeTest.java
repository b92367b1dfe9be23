package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.WorkflowStatus.Phase;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests workflows on a real node that passivates entities constantly. */
@Tag("real-time")
@Tag("extended")
class WorkflowOnNodeTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final Purchase.World WORLD = new Purchase.World();

    private static ActorTestKit node;
    private static Sharding sharding;

    /** A non-persistent entity. */
    private static final class Mailer extends Entity<Mailer> {
        record Mail(String text) implements Request<Mailer, Integer> {}

        Mailer() {
            on(Mail.class, mail -> reply(mail.text().length()));
        }
    }

    private static final class Greeting extends Workflow<Greeting, Greeting.Plan> {
        record Plan(boolean isStored, String text) {}

        Greeting() {
            step(
                            "mail",
                            plan -> plan.isStored()
                                    ? ask(Mailer.class, "m", new Mailer.Mail(plan.text()))
                                    : call(key -> entity(Mailer.class, "m").ask(new Mailer.Mail(key))))
                    .keep((plan, length) -> new Greeting.Plan(plan.isStored(), "length " + length));
            on(Text.class, asked -> reply(plan().text()));
        }

        record Text() implements Request<Greeting, String> {}
    }

    /** A workflow whose {@code keep} function always throws. */
    private static final class Saving extends Workflow<Saving, Saving.Plan> {
        record Plan(String purse) {}

        Saving() {
            step("save", plan -> ask(Purse.class, plan.purse(), new Purse.Deposit(1)))
                    .keep((plan, left) -> {
                        throw new IllegalStateException("a bug");
                    });
        }
    }

    /** Produces a plan that the store does not accept, from the result of a call or from a reply. */
    private static final class Archiving extends Workflow<Archiving, Archiving.Plan> {
        static final AtomicInteger CALLS = new AtomicInteger();

        record Plan(String text) {}

        Archiving() {
            step(
                            "fetch",
                            plan -> plan.text().equals("ask")
                                    ? ask(Purse.class, "archive", new Purse.Deposit(1))
                                    : call(key -> CompletableFuture.completedFuture((long) CALLS.incrementAndGet())))
                    .keep((plan, result) -> new Archiving.Plan(TestStates.UNWRITABLE))
                    .retry(10, Duration.ofHours(1));
        }
    }

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        node = TestNode.start(snapshots, Map.of());
        EntitySettings brief = TestNode.PATIENT.withPassivateAfter(Duration.ofMillis(100));
        sharding = Sharding.start(
                node.system(),
                List.of(
                        new EntityType<>(Transfer.class, Transfer::new, brief),
                        new EntityType<>(Purchase.class, () -> new Purchase(WORLD), brief),
                        EntityType.of(Mailer.class, Mailer::new),
                        EntityType.of(Greeting.class, Greeting::new),
                        EntityType.of(Saving.class, Saving::new),
                        new EntityType<>(Archiving.class, Archiving::new, brief),
                        new EntityType<>(
                                Scripted.class, () -> new Scripted(WorkflowOnNodeTest::quote, id -> {}), brief),
                        new EntityType<>(Purse.class, Purse::new, brief)),
                ShardingSettings.defaults().withShards(4));
    }

    private static void quote(Scripted workflow) {
        workflow.step("rest", plan -> workflow.pause(Duration.ofDays(1)));
        workflow.waitFor("note", Scripted.Note.class).keep((plan, note) -> plan.plus(note.text()));
    }

    @AfterAll
    static void stop() {
        node.shutdownTestKit();
    }

    private static EntityRef<Purse> purse(String id) {
        return sharding.entity(Purse.class, id);
    }

    private static CompletionStage<WorkflowStatus> transfer(int number) {
        EntityRef<Transfer> transfer = sharding.entity(Transfer.class, "t" + number);
        return transfer.ask(Transfer.start(new Transfer.Plan("from" + number % 5, "to" + number % 3, 1)), LONG)
                .thenCompose(started -> transfer.ask(Transfer.end(), LONG));
    }

    @Test
    void transfers_complete_fully_or_not_at_all() {
        IntStream.range(0, 5).forEach(index -> purse("from" + index).await(new Purse.Deposit(10)));

        List<Phase> ends = IntStream.range(0, 100).mapToObj(WorkflowOnNodeTest::transfer).toList().stream()
                .map(end -> end.toCompletableFuture().join().phase())
                .toList();

        assertThat(ends).filteredOn(Phase.DONE::equals).hasSize(50);
        assertThat(ends).filteredOn(Phase.UNDONE::equals).hasSize(50);
        assertThat(IntStream.range(0, 3)
                        .mapToLong(index -> purse("to" + index).await(new Purse.Balance()))
                        .sum())
                .isEqualTo(50);
    }

    @Test
    void a_waiting_workflow_is_passivated_and_continues_when_its_signal_arrives() {
        purse("ann").await(new Purse.Deposit(10));
        EntityRef<Purchase> purchase = sharding.entity(Purchase.class, "p");
        purchase.await(Purchase.start(new Purchase.Plan("ann", 3, "", "")));
        Awaitility.await()
                .atMost(LONG)
                .until(() -> purchase.await(Purchase.status()).step().equals("approval"));

        purchase.await(new Purchase.Approve("eve"));
        Awaitility.await().atMost(LONG).until(() -> !WORLD.answers.isEmpty());
        WORLD.last().complete("receipt 1");

        Awaitility.await()
                .atMost(LONG)
                .until(() -> purchase.await(Purchase.status()).step().equals("second thoughts"));
        assertThat(purchase.await(new Purchase.Receipt())).isEqualTo("receipt 1");
        purchase.await(Purchase.undo("too dear"));
        Awaitility.await().atMost(LONG).until(() -> WORLD.answers.size() == 2);
        WORLD.last().complete("");
        assertThat(purchase.await(Purchase.end()).detail()).isEqualTo("too dear");
        assertThat(purse("ann").await(new Purse.Balance())).isEqualTo(10);
    }

    @Test
    void stuck_workflows_are_listed_until_they_continue() {
        purse("joe").await(new Purse.Deposit(10));
        EntityRef<Purchase> purchase = sharding.entity(Purchase.class, "stuck");
        WORLD.isBroken = true;
        purchase.await(Purchase.start(new Purchase.Plan("joe", 0, "", "")));
        purchase.await(new Purchase.Approve("eve"));
        Awaitility.await()
                .atMost(LONG)
                .until(() -> purchase.await(Purchase.status()).step().equals("second thoughts"));
        purchase.await(Purchase.skip("second thoughts"));

        assertThat(sharding.stuck(Purchase.class)).containsOnlyKeys("stuck");
        assertThat(sharding.stuck(Purchase.class).get("stuck").detail()).contains("a bug");
        assertThat(sharding.stuckWorkflows()).containsEntry("Purchase", 1).containsEntry("Transfer", 0);
        WORLD.isBroken = false;
        purchase.ask(Purchase.retry());
        assertThat(purchase.await(Purchase.end()).phase()).isEqualTo(Phase.DONE);
        assertThat(sharding.stuck(Purchase.class)).isEmpty();
        purchase.await(Purchase.forget());
        assertThat(purchase.await(Purchase.status()).phase()).isEqualTo(Phase.NEW);
    }

    @Test
    void an_entity_that_stores_nothing_can_be_reached_with_call_but_not_with_ask() {
        EntityRef<Greeting> stored = sharding.entity(Greeting.class, "stored");
        EntityRef<Greeting> called = sharding.entity(Greeting.class, "called");

        assertThat(stored.await(Greeting.start(new Greeting.Plan(true, "hi"))).detail())
                .contains("Mailer stores nothing, so it could not know which messages it has handled");
        called.await(Greeting.start(new Greeting.Plan(false, "hi")));
        called.await(Greeting.end());
        assertThat(called.await(new Greeting.Text())).isEqualTo("length 36");
    }

    @Test
    void a_workflow_that_cannot_keep_a_reply_is_reported_as_stuck() {
        EntityRef<Saving> saving = sharding.entity(Saving.class, "s");

        saving.await(Saving.start(new Saving.Plan("pig")));

        Awaitility.await()
                .atMost(LONG)
                .until(() -> saving.await(Saving.status()).phase() == Phase.STUCK);
        assertThat(saving.await(Saving.status()).detail()).contains("a bug");
        assertThat(sharding.stuck(Saving.class)).containsOnlyKeys("s");
    }

    @ParameterizedTest
    @ValueSource(strings = {"call", "ask"})
    void a_result_that_the_store_keeps_failing_is_listed_and_can_be_skipped(String kind) {
        EntityRef<Archiving> archiving = sharding.entity(Archiving.class, kind);
        int callsBefore = Archiving.CALLS.get();

        archiving.await(Archiving.start(new Archiving.Plan(kind)));

        Awaitility.await().atMost(LONG).ignoreException(EntityFailed.class).until(() -> {
            archiving.await(Archiving.status()); // Reactivates the workflow after each failed write.
            return sharding.stuck(Archiving.class).containsKey(kind);
        });
        assertThat(sharding.stuck(Archiving.class).get(kind).detail()).contains("has not been written");
        assertThat(archiving.once("skip").await(Archiving.skip("fetch")).phase())
                .isEqualTo(Phase.DONE);
        assertThat(sharding.stuck(Archiving.class)).doesNotContainKey(kind);
        assertThat(Archiving.CALLS.get() - callsBefore).isEqualTo(kind.equals("call") ? 1 : 0);
    }

    @Test
    void requests_that_cannot_be_stored_are_rejected_without_failing_the_workflow() {
        EntityRef<Scripted> quote = sharding.entity(Scripted.class, "malformed");
        quote.await(Scripted.start(new Scripted.Plan("")));

        assertThatThrownBy(() -> quote.await(new Scripted.Note("\uD83D")))
                .isInstanceOfSatisfying(
                        RequestRejected.class,
                        rejected -> assertThat(rejected.safeMessage()).endsWith("cannot store the signal"))
                .hasMessageContaining("cannot store the signal for [note]");
        assertThatThrownBy(() -> quote.await(Scripted.start(new Scripted.Plan("\uD83D"))))
                .isInstanceOf(RequestRejected.class)
                .hasMessageContaining("another plan");
    }
}
