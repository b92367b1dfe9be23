package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.sharding.bridge.EntityTypeAccess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Muster never runs a handler twice on one instance, so what it has done to its fields or to others counts once. */
@SuppressWarnings("SameNameButDifferent") // Both releases use the same names.
class HandlerRunsTest {
    private static final Duration LONG = Duration.ofMinutes(3);
    private static final EntitySchema FORMER = EntityTypeAccess.protocolOf(
                    ProtocolTable.of(
                            List.of(new EntityType<>(FormerShop.class, FormerShop::new, EntitySettings.defaults()))),
                    "Shop")
            .schema();

    private final ClusterKit app = ClusterKit.of(
            ClusterKit.application().entity(Shop.class, () -> new Shop(this)).entity(Till.class, Till::new), 1);
    private final EntityRef<Shop> shop = app.entity(Shop.class, "s");

    /** The instance of each run of the handler of {@code Sell}. */
    private final List<Shop> runs = new ArrayList<>();

    enum Input {
        TELL,
        KEYED_ASK,
        PIPE_RESULT,
        TIMER,
        REMINDER,
        OUTBOX_MESSAGE
    }

    enum Sale {
        /** Both releases can read it. */
        PLAIN,
        NEW_EVENT,
        NEW_CONSTANT
    }

    static final class Till extends Entity<Till> {
        record Ring() implements Request<Till, Integer> {}

        private int receipts;

        Till() {
            on(Ring.class, ring -> reply(++receipts));
        }
    }

    @Wire("Shop")
    static final class FormerShop extends EventSourcedEntity<FormerShop, Integer, FormerShop.Sold> {
        record Scan() implements Request<FormerShop, Void> {}

        enum Payment {
            CASH
        }

        record Sold(int items, Payment payment) {}

        FormerShop() {
            super(0);
            on(Scan.class, scan -> done());
        }

        @Override
        protected Integer apply(Integer items, Sold event) {
            return items;
        }
    }

    /** It counts scanned items in a field, and its state is the number sold. A sale includes a bag. */
    static final class Shop extends EventSourcedEntity<Shop, Integer, Shop.Event> {
        sealed interface Event {}

        enum Payment {
            CASH,
            CARD
        }

        record Sold(int items, Payment payment) implements Event {}

        record Donated(int items) implements Event {}

        record Scan() implements Request<Shop, Void> {}

        record Sell(Sale sale, boolean rings) implements Request<Shop, Void> {}

        record Start(Input input, Sell sell) implements Request<Shop, Void> {}

        record Count() implements Request<Shop, Integer> {}

        record Misdeclared() implements Request<Shop, Void> {}

        private int scanned;

        Shop(HandlerRunsTest test) {
            super(0);
            on(Scan.class, scan -> {
                scanned++;
                return done();
            });
            on(Sell.class, sell -> {
                test.runs.add(this);
                if (sell.rings()) {
                    entity(Till.class, "t").await(new Till.Ring());
                }
                int items = scanned + 1;
                scanned = 0;
                return persist(
                                sell.sale() == Sale.NEW_EVENT
                                        ? new Donated(items)
                                        : new Sold(items, sell.sale() == Sale.PLAIN ? Payment.CASH : Payment.CARD))
                        .thenDone();
            });
            on(Start.class, start -> start(start.input(), start.sell()));
            onQuery(Count.class, count -> reply(state()));
            onQuery(Misdeclared.class, query -> persist(new Donated(1)).thenDone());
        }

        private Effect<Void> start(Input input, Sell sell) {
            switch (input) {
                case TIMER -> timers().after("sell", Duration.ofSeconds(1), sell);
                case PIPE_RESULT -> pipe(CompletableFuture.completedFuture(1), one -> sell);
                case REMINDER -> {
                    return persist().remind("sell", Duration.ofSeconds(1), sell).thenDone();
                }
                default -> {
                    return persist().thenSend(self(), sell).thenDone();
                }
            }
            return done();
        }

        @Override
        protected Integer apply(Integer items, Event event) {
            return items + (event instanceof Sold sold ? sold.items() : ((Donated) event).items());
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    @ParameterizedTest
    @EnumSource
    void a_new_event_is_stored_at_once_during_a_rollout(Input input) {
        shop.await(new Shop.Scan());
        setRollout(true);

        send(input, new Shop.Sell(Sale.NEW_EVENT, true));
        app.advance(Duration.ofSeconds(2));

        assertThat(runs).hasSize(1);
        assertThat(app.state(Shop.class, "s")).isEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"TELL", "KEYED_ASK", "PIPE_RESULT"})
    void a_failed_write_is_repeated_without_its_handler(Input input) {
        shop.await(new Shop.Scan());
        app.cluster().store().setDown(true);

        send(input, new Shop.Sell(Sale.PLAIN, input == Input.KEYED_ASK));
        app.advance(LONG);
        app.cluster().store().setDown(false);
        app.advance(LONG);

        assertThat(runs).hasSize(1);
        assertThat(app.state(Shop.class, "s")).isEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "TIMER")
    void an_input_whose_write_the_former_release_could_not_read_runs_again_on_a_new_instance(Input input) {
        setRollout(true);

        send(input, new Shop.Sell(Sale.NEW_CONSTANT, false));
        app.advance(LONG);
        int soldDuringRollout = shop.await(new Shop.Count());
        setRollout(false);
        app.advance(LONG);

        assertThat(soldDuringRollout).isZero();
        assertThat(runs).hasSizeGreaterThan(1).doesNotHaveDuplicates();
        assertThat(app.state(Shop.class, "s")).isEqualTo(1);
    }

    @Test
    void a_plain_ask_with_such_a_write_fails_at_once_and_holds_up_nothing() {
        setRollout(true);

        assertThatThrownBy(() -> shop.await(new Shop.Sell(Sale.NEW_CONSTANT, false)))
                .isInstanceOf(NotOwner.class)
                .hasMessageContaining("CARD");
        assertThatThrownBy(() -> shop.await(new Shop.Sell(Sale.NEW_CONSTANT, true)))
                .as("after an awaited ask")
                .isInstanceOf(EntityFailed.class);
        shop.await(new Shop.Sell(Sale.PLAIN, false));

        assertThat(runs).hasSize(3).doesNotHaveDuplicates();
        assertThat(app.state(Shop.class, "s")).isEqualTo(1);
    }

    @Test
    void keeping_a_rollback_refuses_a_new_event_and_holds_up_nothing() {
        setRollout(true);
        app.cluster()
                .runningNodes()
                .forEach(node -> node.typeContextOf(Shop.class).rollout().setKeepsRollback(true));
        Shop.Sell sell = new Shop.Sell(Sale.NEW_EVENT, false);

        shop.tell(sell);
        assertThatThrownBy(() -> shop.await(sell)).isInstanceOf(NotOwner.class);
        assertThatThrownBy(() -> shop.once("k").await(sell)).isInstanceOf(EntityFailed.class);
        shop.await(new Shop.Sell(Sale.PLAIN, false));

        assertThat(runs).hasSize(4);
        assertThat(app.state(Shop.class, "s")).isEqualTo(1);
    }

    @Test
    void a_query_that_writes_fails_with_the_remedy() {
        assertThatThrownBy(() -> shop.await(new Shop.Misdeclared()))
                .isInstanceOf(EntityFailed.class)
                .hasMessageContaining("register it with on(...)");
        assertThat(shop.await(new Shop.Count())).isZero();
    }

    private void send(Input input, Shop.Sell sell) {
        if (input == Input.TELL) {
            shop.tell(sell);
        } else if (input == Input.KEYED_ASK) {
            var unused = shop.once("k").ask(sell, LONG.multipliedBy(2));
        } else {
            shop.await(new Shop.Start(input, sell));
        }
    }

    private void setRollout(boolean isInProgress) {
        app.cluster()
                .runningNodes()
                .forEach(node ->
                        node.typeContextOf(Shop.class).rollout().update(isInProgress ? FORMER : null, isInProgress));
    }
}
