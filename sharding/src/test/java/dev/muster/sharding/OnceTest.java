package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A request with an idempotency key runs only once. */
class OnceTest {
    private final ClusterKit app = ClusterKit.of(
            ClusterKit.application()
                    .entity(Purse.class, Purse::new)
                    .entity(Shelf.class, Shelf::new)
                    .entity(Gadget.class, Gadget::new),
            1);

    @AfterEach
    void close() {
        app.close();
    }

    private EntityRef<Purse> purse(String id) {
        return app.entity(Purse.class, id);
    }

    @Test
    void nothing_is_stored_if_the_reply_cannot_be_computed() {
        purse("f").await(new Purse.Deposit(100));

        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> purse("f").once("order-1").await(new Purse.Lose(30)));

        assertThat(purse("f").await(new Purse.Balance())).isEqualTo(100);
    }

    @Test
    void a_key_of_another_request_type_or_with_a_future_timestamp_is_rejected() {
        purse("g").once("order-1").await(new Purse.Deposit(1));

        assertThatExceptionOfType(RequestRejected.class)
                .isThrownBy(() -> purse("g").once("order-1").await(new Purse.Withdraw(1)))
                .withMessage("Purse [g] has already used the idempotency key [order-1] for another request or caller."
                        + " That request may have taken effect");
        assertThatExceptionOfType(RequestRejected.class)
                .isThrownBy(() -> purse("g")
                        .once("order-2", app.now().plus(Duration.ofDays(1)))
                        .await(new Purse.Withdraw(1)))
                .withMessageContaining("the clocks of the nodes differ");
    }

    @Test
    void once_works_for_a_durable_entity_and_fails_for_one_that_stores_nothing() {
        EntityRef<Shelf> shelf = app.entity(Shelf.class, "s");
        assertThat(shelf.once("k").await(new Shelf.Put(new Shelf.Book("one")))).isEqualTo(1);
        assertThat(shelf.await(new Shelf.Put(new Shelf.Book("two")))).isEqualTo(2);
        app.restart();

        assertThat(shelf.once("k").await(new Shelf.Put(new Shelf.Book("one")))).isEqualTo(1);

        assertThat(shelf.await(new Shelf.Look()).items()).hasSize(2);
        assertThatIllegalStateException()
                .isThrownBy(() -> app.entity(Gadget.class, "g").once("k"))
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
