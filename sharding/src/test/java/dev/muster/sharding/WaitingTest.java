package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.muster.entities.behavior.DeferredReplyQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests deferred replies. */
class WaitingTest {
    private final EntityKit<Order> kit = EntityKit.of(Order::new, "k");

    @Test
    void reply_all_completes_every_deferred_request() {
        List<Outcome<Long>> buyers = List.of(kit.ask(new Order.AwaitPayment()), kit.ask(new Order.AwaitPayment()));

        assertThat(kit.ask(new Order.Pay(7)).reply()).isEqualTo(7);

        assertThat(buyers).extracting(Outcome::reply).containsExactly(7L, 7L);
    }

    @Test
    void reject_all_fails_every_deferred_request() {
        Outcome<Long> buyer = kit.ask(new Order.AwaitPayment());

        assertThat(kit.ask(new Order.GiveUp("sold out")).reply()).isEqualTo(1);

        assertThat(buyer.rejection()).contains("sold out");
        assertThat(kit.ask(new Order.GiveUp("again")).reply()).isZero();
    }

    @Test
    void a_deferred_outcome_completes_when_the_entity_replies() {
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
    void a_deferred_request_fails_at_the_ask_timeout() {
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
