package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A request with an idempotency key runs only once. */
class OnceTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static ActorTestKit node;
    private static Sharding sharding;

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        node = TestNode.start(snapshots, Map.of());
        EntitySettings brief =
                TestNode.PATIENT.withPassivateAfter(Duration.ofMillis(200)).withSnapshotEvery(3);
        sharding = Sharding.start(
                node.system(),
                List.of(
                        new EntityType<>(Purse.class, Purse::new, brief),
                        new EntityType<>(Shelf.class, Shelf::new, brief),
                        new EntityType<>(Counter.class, Counter::new, brief),
                        new EntityType<>(Gadget.class, Gadget::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(8));
    }

    @AfterAll
    static void stop() {
        node.shutdownTestKit();
    }

    @AfterEach
    void mend() {
        FencingJournal.FENCED.set(false);
        FencingJournal.REFUSING.set(false);
        FencingJournal.GATE.getAndSet(CompletableFuture.completedFuture(null)).complete(null);
    }

    private static EntityRef<Purse> purse(String id) {
        return sharding.entity(Purse.class, id);
    }

    @Test
    @Tag("real-time")
    void a_repeated_request_gets_the_stored_reply() {
        purse("a").await(new Purse.Deposit(100));
        assertThat(purse("a").once("order-1").await(new Purse.Withdraw(30))).isEqualTo(70);
        purse("a").await(new Purse.Deposit(5));

        assertThat(purse("a").once("order-1").await(new Purse.Withdraw(30))).isEqualTo(70);

        assertThat(purse("a").await(new Purse.Balance())).isEqualTo(75);
        assertThat(purse("a").once("order-2").await(new Purse.Withdraw(30))).isEqualTo(45);
    }

    @Test
    @Tag("real-time")
    void a_repeated_request_gets_the_stored_rejection() {
        assertThatExceptionOfType(RequestRejected.class)
                .isThrownBy(() -> purse("b").once("order-1").await(new Purse.Withdraw(30)))
                .withMessage("only 0 left");
        purse("b").await(new Purse.Deposit(100));

        assertThatExceptionOfType(RequestRejected.class)
                .isThrownBy(() -> purse("b").once("order-1").await(new Purse.Withdraw(30)))
                .withMessage("only 0 left");
        assertThat(purse("b").await(new Purse.Balance())).isEqualTo(100);
    }

    @Test
    @Tag("real-time")
    void stored_replies_survive_passivation_with_and_without_a_snapshot() {
        assertThat(purse("c").once("first").await(new Purse.Deposit(1))).isEqualTo(1);
        Awaitility.await().atMost(LONG).until(() -> Purse.GONE.remove("c"));
        assertThat(purse("c").once("first").await(new Purse.Deposit(1))).isEqualTo(1);
        for (int i = 0; i < 10; i++) {
            purse("c").await(new Purse.Deposit(1));
        }
        Awaitility.await().atMost(LONG).until(() -> Purse.GONE.remove("c"));

        assertThat(purse("c").once("first").await(new Purse.Deposit(1))).isEqualTo(1);

        assertThat(purse("c").await(new Purse.Balance())).isEqualTo(11);
    }

    @Test
    @Tag("real-time")
    void a_retry_after_a_timeout_does_not_run_the_request_twice() {
        purse("d").await(new Purse.Deposit(100));
        FencingJournal.GATE.set(new CompletableFuture<>());
        assertThat(purse("d").once("order-1").ask(new Purse.Withdraw(30), Duration.ofMillis(300)))
                .failsWithin(LONG)
                .withThrowableThat()
                .withCauseInstanceOf(AskTimeout.class);
        FencingJournal.GATE.get().complete(null);

        assertThat(purse("d").once("order-1").await(new Purse.Withdraw(30))).isEqualTo(70);

        assertThat(purse("d").await(new Purse.Balance())).isEqualTo(70);
    }

    @Test
    @Tag("real-time")
    void a_request_is_resent_until_its_write_succeeds() {
        purse("e").await(new Purse.Deposit(100));
        FencingJournal.REFUSING.set(true);
        CompletableFuture<Long> left =
                purse("e").once("order-1").ask(new Purse.Withdraw(30), LONG).toCompletableFuture();
        assertThatExceptionOfType(EntityException.class)
                .isThrownBy(() -> purse("e").await(new Purse.Deposit(1)));
        FencingJournal.REFUSING.set(false);

        assertThat(left.join()).isEqualTo(70);
    }

    @Test
    @Tag("real-time")
    void nothing_is_stored_if_the_reply_cannot_be_computed() {
        purse("f").await(new Purse.Deposit(100));

        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> purse("f").once("order-1").await(new Purse.Lose(30)));

        assertThat(purse("f").await(new Purse.Balance())).isEqualTo(100);
    }

    @Test
    @Tag("real-time")
    void a_key_of_another_request_type_or_with_a_future_timestamp_is_rejected() {
        purse("g").once("order-1").await(new Purse.Deposit(1));

        assertThatExceptionOfType(RequestRejected.class)
                .isThrownBy(() -> purse("g").once("order-1").await(new Purse.Withdraw(1)))
                .withMessage("Purse [g] has already used the idempotency key [order-1] for another request: Deposit");
        assertThatExceptionOfType(RequestRejected.class)
                .isThrownBy(() -> purse("g")
                        .once("order-2", Instant.now().plus(Duration.ofDays(1)))
                        .await(new Purse.Withdraw(1)))
                .withMessageContaining("the clocks of the nodes differ");
    }

    @Test
    @Tag("real-time")
    void once_works_for_a_durable_entity_and_fails_for_one_that_stores_nothing() {
        EntityRef<Shelf> shelf = sharding.entity(Shelf.class, "s");
        assertThat(shelf.once("k").await(new Shelf.Put(new Shelf.Book("one")))).isEqualTo(1);
        assertThat(shelf.await(new Shelf.Put(new Shelf.Book("two")))).isEqualTo(2);
        Awaitility.await().atMost(LONG).until(() -> Shelf.PASSIVATED.contains("s=0"));

        assertThat(shelf.once("k").await(new Shelf.Put(new Shelf.Book("one")))).isEqualTo(1);

        assertThat(shelf.await(new Shelf.Look()).items()).hasSize(2);
        assertThatIllegalStateException()
                .isThrownBy(() -> sharding.entity(Gadget.class, "g").once("k"))
                .withMessageContaining("Gadget stores nothing");
    }

    /** Defers its reply to {@code Wait}, and meanwhile persists an event from a timer. */
    private static final class Miser extends EventSourcedEntity<Miser, Long, Miser.Got> {
        record Got(long cents) {}

        record Get(long cents) implements Request<Miser, Long> {}

        record Wait() implements Request<Miser, Long> {}

        private final Waiting<Long> waiting = new Waiting<>();

        Miser() {
            super(0L);
            on(Get.class, get -> persist(new Got(get.cents())).thenReply(sum -> sum));
            on(Wait.class, wait -> {
                timers().after("present", Duration.ofSeconds(1), new Get(5));
                return replyLater(waiting);
            });
        }

        @Override
        protected Long apply(Long sum, Got event) {
            return sum + event.cents();
        }
    }

    @Test
    void restarting_the_kit_from_events_discards_the_stored_replies() {
        EntityKit<Purse> kit = EntityKit.of(Purse::new, "k");
        kit.askOnce("order-1", new Purse.Deposit(30));

        kit.restartFromEvents(new Purse.Moved(100));

        assertThat(kit.askOnce("order-1", new Purse.Deposit(30)).reply()).isEqualTo(130L);
    }

    @Test
    void a_write_by_a_timer_stores_no_reply_for_a_deferred_request() {
        EntityKit<Miser> kit = EntityKit.of(Miser::new, "m");
        assertThat(kit.askOnce("k", new Miser.Wait()).isAnswered()).isFalse();

        kit.advance(Duration.ofSeconds(1));

        assertThat(kit.state()).isEqualTo(5L);
        assertThat(kit.askOnce("k", new Miser.Wait()).isAnswered()).isFalse();
    }

    @Test
    void the_kit_deduplicates_requests_by_key_like_a_node() {
        EntityKit<Purse> kit = EntityKit.of(Purse::new, "k");
        kit.ask(new Purse.Deposit(100));
        assertThat(kit.askOnce("order-1", new Purse.Withdraw(30)).events()).hasSize(1);
        kit.restart();

        Outcome<Long> again = kit.askOnce("order-1", new Purse.Withdraw(30));

        assertThat(again.reply()).isEqualTo(70L);
        assertThat(again.events()).isEmpty();
        assertThat(kit.askOnce("order-2", new Purse.Withdraw(300)).rejection()).contains("only 70 left");
        kit.ask(new Purse.Deposit(1000));
        assertThat(kit.askOnce("order-2", new Purse.Withdraw(300)).rejection()).contains("only 70 left");
    }
}
