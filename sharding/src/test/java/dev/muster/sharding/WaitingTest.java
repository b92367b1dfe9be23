package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.muster.sharding.core.behavior.DeferredReplyQueue;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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

/** Tests deferred replies, and the tells that a handler sends along with a write. */
@Tag("real-time")
class WaitingTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static ActorTestKit node;
    private static Sharding sharding;

    private final EntityKit<Order> kit = EntityKit.of(Order::new, "k");

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        node = TestNode.start(snapshots, Map.of());
        sharding = Sharding.start(
                node.system(),
                List.of(
                        new EntityType<>(
                                Order.class, Order::new, TestNode.PATIENT.withPassivateAfter(Duration.ofMillis(200))),
                        new EntityType<>(Order.Ledger.class, Order.Ledger::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(8));
    }

    @AfterAll
    static void stop() {
        node.shutdownTestKit();
    }

    @AfterEach
    void mend() {
        FencingJournal.REFUSING.set(false);
    }

    private static CompletableFuture<Long> await(String id) {
        return order(id).ask(new Order.AwaitPayment(), LONG).toCompletableFuture();
    }

    private static EntityRef<Order> order(String id) {
        return sharding.entity(Order.class, id);
    }

    @Test
    void reply_all_completes_the_deferred_requests() {
        List<CompletableFuture<Long>> buyers = List.of(await("two"), await("two"));

        assertThat(order("two").await(new Order.Pay(7))).isEqualTo(7);

        assertThat(buyers).allSatisfy(buyer -> assertThat(buyer.join()).isEqualTo(7));
    }

    @Test
    void reject_all_fails_every_deferred_request() {
        CompletableFuture<Long> buyer = await("refused");

        assertThat(order("refused").await(new Order.GiveUp("sold out"))).isEqualTo(1);

        assertThat(buyer)
                .failsWithin(LONG)
                .withThrowableThat()
                .withCauseInstanceOf(RequestRejected.class)
                .withMessageContaining("sold out");
        assertThat(order("refused").await(new Order.GiveUp("again"))).isEqualTo(0);
    }

    @Test
    void a_deferred_request_survives_passivation_and_failure_of_the_entity() {
        CompletableFuture<Long> buyer = await("patient");
        Awaitility.await().atMost(LONG).until(() -> Order.GONE.contains("patient"));
        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> order("patient").await(new Order.PayBadly(5)));

        order("patient").await(new Order.Pay(8));

        assertThat(buyer.join()).isEqualTo(8);
    }

    @Test
    void tells_from_a_handler_are_sent_only_if_its_write_commits() {
        FencingJournal.REFUSING.set(true);
        assertThatExceptionOfType(WriteFailed.class).isThrownBy(() -> order("a").await(new Order.Pay(1)));
        FencingJournal.REFUSING.set(false);
        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> order("b").await(new Order.PayBadly(2)));

        order("a").await(new Order.Pay(3));
        order("b").await(new Order.Pay(4));

        EntityRef<Order.Ledger> ledger = sharding.entity(Order.Ledger.class, "all");
        Awaitility.await()
                .atMost(LONG)
                .untilAsserted(() ->
                        assertThat(ledger.await(new Order.Ledger.Booked())).contains("a:3", "b:4"));
        assertThat(ledger.await(new Order.Ledger.Booked())).doesNotContain("a:1", "b:2");
    }

    @Test
    void a_handler_that_blocks_on_an_ask_still_gets_the_reply() {
        assertThat(order("i").await(new Order.Impatient())).isEmpty();
    }

    @Test
    void in_the_kit_a_deferred_outcome_completes_when_the_entity_replies() {
        Outcome<Long> buyer = kit.ask(new Order.AwaitPayment());
        assertThat(buyer.isAnswered()).isFalse();
        assertThatIllegalStateException()
                .isThrownBy(buyer::reply)
                .withMessageContaining("has deferred its reply to this request");

        kit.restart();
        assertThatExceptionOfType(EntityFailed.class).isThrownBy(() -> kit.ask(new Order.PayBadly(5)));
        assertThat(buyer.isAnswered()).isFalse();
        assertThat(kit.sent()).isEmpty();
        kit.ask(new Order.Pay(9));

        assertThat(buyer.reply()).isEqualTo(9L);
        assertThat(kit.sent()).singleElement().extracting(Sent::request).isEqualTo(new Order.Ledger.Book("k", 9));
    }

    @Test
    void in_the_kit_a_deferred_request_fails_at_the_ask_timeout() {
        Outcome<Long> early = kit.ask(new Order.AwaitPayment());
        kit.restartAt(kit.now().plusSeconds(1));
        kit.advance(Duration.ofSeconds(1));
        assertThat(early.isAnswered()).isFalse();

        kit.advance(Duration.ofSeconds(10));
        kit.ask(new Order.Pay(9));

        assertThatExceptionOfType(AskTimeout.class)
                .isThrownBy(early::reply)
                .withMessageContaining("Order [k] did not answer Order.AwaitPayment within 5000 ms");
    }

    @Test
    void the_oldest_deferred_request_fails_when_the_limit_is_exceeded() {
        List<Outcome<Long>> buyers = new ArrayList<>();
        for (int i = 0; i <= DeferredReplyQueue.MAX_WAITING; i++) {
            buyers.add(kit.ask(new Order.AwaitPayment()));
        }

        assertThatExceptionOfType(Overloaded.class)
                .isThrownBy(() -> buyers.get(0).reply())
                .withMessage("Order [k] has more than 1000 requests waiting for a deferred reply");
        assertThat(buyers.get(1).isAnswered()).isFalse();
        assertThat(kit.ask(new Order.GiveUp("late")).reply()).isEqualTo(DeferredReplyQueue.MAX_WAITING);
    }
}
