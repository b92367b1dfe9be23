package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.muster.sharding.behavior.LateReplies;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an entity answers later, and what it sends with a write. */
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
    void whoever_waits_is_answered_when_it_has_happened() {
        List<CompletableFuture<Long>> buyers = List.of(await("two"), await("two"));

        assertThat(order("two").await(new Order.Pay(7))).isEqualTo(7);

        assertThat(buyers).allSatisfy(buyer -> assertThat(buyer.join()).isEqualTo(7));
    }

    @Test
    void a_refusal_reaches_all_that_wait() {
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
    void whoever_waits_is_answered_although_the_entity_has_left_memory_and_failed() {
        CompletableFuture<Long> buyer = await("patient");
        Awaitility.await().atMost(LONG).until(() -> Order.GONE.contains("patient"));
        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> order("patient").await(new Order.PayBadly(5)));

        order("patient").await(new Order.Pay(8));

        assertThat(buyer.join()).isEqualTo(8);
    }

    @Test
    void what_a_handler_tells_others_leaves_with_its_write_or_not_at_all() {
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
    void a_handler_that_waits_for_an_answer_although_it_must_not_gets_it() {
        assertThat(order("i").await(new Order.Impatient())).isEmpty();
    }

    @Test
    void in_the_kit_an_outcome_has_its_reply_once_the_entity_has_answered() {
        Outcome<Long> buyer = kit.ask(new Order.AwaitPayment());
        assertThat(buyer.isAnswered()).isFalse();
        assertThatIllegalStateException().isThrownBy(buyer::reply).withMessageContaining("answers this request later");

        kit.restart();
        assertThatExceptionOfType(EntityFailed.class).isThrownBy(() -> kit.ask(new Order.PayBadly(5)));
        assertThat(buyer.isAnswered()).isFalse();
        assertThat(kit.sent()).isEmpty();
        kit.ask(new Order.Pay(9));

        assertThat(buyer.reply()).isEqualTo(9L);
        assertThat(kit.sent()).singleElement().extracting(Sent::request).isEqualTo(new Order.Ledger.Book("k", 9));
    }

    @Test
    void in_the_kit_too_whoever_waits_does_so_for_the_time_out_of_the_ask_only() {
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
    void when_too_many_wait_the_one_that_has_waited_longest_gives_way() {
        List<Outcome<Long>> buyers = new ArrayList<>();
        for (int i = 0; i <= LateReplies.MOST; i++) {
            buyers.add(kit.ask(new Order.AwaitPayment()));
        }

        assertThatExceptionOfType(Overloaded.class)
                .isThrownBy(() -> buyers.get(0).reply())
                .withMessage("Order [k] has more than 1000 requests to answer later");
        assertThat(buyers.get(1).isAnswered()).isFalse();
        assertThat(kit.ask(new Order.GiveUp("late")).reply()).isEqualTo(LateReplies.MOST);
    }
}
