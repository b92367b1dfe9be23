package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.sharding.bridge.EntityTypeAccess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Combines the asks of a handler that runs again with failures, erasures and moves. A test's run with {@code false} is its
 * control.
 */
@Tag("extended")
@SuppressWarnings("SameNameButDifferent") // Both releases use the same names.
class RepeatedHandlersUnderFaultsTest {
    private static final Duration LONG = Duration.ofMinutes(3);
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final ProtocolTable FORMER = ProtocolTable.of(List.of(
            new EntityType<>(FormerShop.class, FormerShop::new, EntitySettings.defaults()),
            new EntityType<>(FormerCart.class, FormerCart::new, EntitySettings.defaults())));

    private final ClusterKit app = ClusterKit.of(
            ClusterKit.application()
                    .entity(Shop.class, () -> new Shop(this))
                    .entity(Cart.class, () -> new Cart(this))
                    .entity(Till.class, () -> new Till(this)),
            1);
    private final EntityRef<Shop> shop = app.entity(Shop.class, "s");
    private final EntityRef<Cart> cart = app.entity(Cart.class, "c");
    private final List<String> rings = new ArrayList<>();
    private boolean changesAsk;
    private boolean isJammed;
    private boolean isWalletEmpty;
    private Runnable duringRing = () -> {};
    private Duration ringTime = Duration.ZERO;
    private int runs;
    private int passivations;

    static final class Till extends Entity<Till> {
        record Ring(int cents) implements Request<Till, Integer> {}

        record Answer() implements Request<Till, Void> {}

        private final Waiting<Integer> waiting = new Waiting<>();

        Till(RepeatedHandlersUnderFaultsTest test) {
            on(Ring.class, ring -> {
                if (id().equals("wallet") && test.isWalletEmpty) {
                    return reject("empty");
                }
                test.rings.add(id());
                test.duringRing.run();
                if (test.ringTime.isZero()) {
                    return reply(test.rings.size());
                }
                timers().after("answer", test.ringTime, new Answer());
                return replyLater(waiting);
            });
            on(Answer.class, answer -> {
                waiting.replyAll(test.rings.size());
                return done();
            });
        }
    }

    @Wire("Cart")
    static final class FormerCart extends DurableEntity<FormerCart, FormerCart.State> {
        record State(int sum) {}

        record Sell() implements Request<FormerCart, Void> {}

        FormerCart() {
            super(new State(0));
            on(Sell.class, sell -> done());
        }
    }

    static final class Cart extends DurableEntity<Cart, Cart.State> {
        @Wire(value = "State", version = 1)
        record FirstState(int sum) {}

        @Wire(version = 2)
        record State(long sum) {}

        record Sell() implements Request<Cart, Void> {}

        record Open() implements Request<Cart, Void> {}

        record Look() implements Request<Cart, Void> {}

        private final RepeatedHandlersUnderFaultsTest test;

        Cart(RepeatedHandlersUnderFaultsTest test) {
            super(new State(0));
            this.test = test;
            upcastState(FirstState.class, old -> new State(old.sum()));
            on(Open.class, open -> save(new State(0)).thenDone());
            on(Look.class, look -> done());
            on(
                    Sell.class,
                    sell -> save(new State(
                                    state().sum() + entity(Till.class, "t").await(new Till.Ring(5))))
                            .thenDone());
        }

        @Override
        protected void onPassivate() {
            test.passivations++;
        }
    }

    @Wire("Shop")
    static final class FormerShop extends EventSourcedEntity<FormerShop, Integer, FormerShop.Opened> {
        record Sell() implements Request<FormerShop, Void> {}

        record Opened() {}

        FormerShop() {
            super(0);
            on(Sell.class, sell -> done());
        }

        @Override
        protected Integer apply(Integer receipt, Opened event) {
            return receipt;
        }
    }

    /** Its state is the number of its sales. */
    static final class Shop extends EventSourcedEntity<Shop, Integer, Shop.Event> {
        sealed interface Event {}

        record Opened() implements Event {}

        record Sold(int receipt) implements Event {}

        record Sell() implements Request<Shop, Void> {}

        record SellOnce() implements Request<Shop, Void> {}

        record Pay() implements Request<Shop, Void> {}

        record Close() implements Request<Shop, Void> {}

        record Erase() implements Request<Shop, Void> {}

        record Open() implements Request<Shop, Void> {}

        record Start(String how) implements Request<Shop, Void> {}

        record Jam() implements Request<Shop, Void> {}

        record Look() implements Request<Shop, Void> {}

        record Throw() implements Request<Shop, Void> {}

        private final RepeatedHandlersUnderFaultsTest test;

        Shop(RepeatedHandlersUnderFaultsTest test) {
            super(0);
            this.test = test;
            on(Sell.class, sell -> persist(new Sold(ring("t"))).thenDone());
            on(
                    SellOnce.class,
                    sell -> state() > 0 ? done() : persist(new Sold(ring("t"))).thenDone());
            on(Pay.class, pay -> {
                try {
                    return persist(new Sold(ring("wallet"))).thenDone();
                } catch (RequestRejected empty) {
                    return persist(new Sold(ring("card"))).thenDone();
                }
            });
            on(Close.class, close -> {
                ring("t");
                return forget().thenDone();
            });
            on(Erase.class, erase -> forget().thenDone());
            on(Open.class, open -> persist(new Opened()).thenDone());
            on(Jam.class, jam -> {
                if (test.isJammed) {
                    throw new IllegalStateException("jammed");
                }
                return done();
            });
            on(Look.class, look -> done());
            on(Throw.class, look -> {
                throw new IllegalStateException("thrown");
            });
            on(Start.class, start -> {
                switch (start.how()) {
                    case "pipe" -> pipe(CompletableFuture.completedFuture(1), one -> new Sell());
                    case "every" -> timers().every("sell", Duration.ofSeconds(10), new SellOnce());
                    case "timer" -> timers().after("sell", SECOND, new SellOnce());
                    case "expire" -> {
                        return persist(new Opened())
                                .remind("expire", Duration.ofSeconds(5), new Erase())
                                .thenDone();
                    }
                    case "jam" -> {
                        return persist(new Opened())
                                .thenSend(entity(Shop.class, "other"), new Jam())
                                .thenDone();
                    }
                    case "open s" -> {
                        return persist(new Opened())
                                .thenSend(entity(Shop.class, "s"), new Open())
                                .thenDone();
                    }
                    default -> throw new AssertionError();
                }
                return done();
            });
        }

        @Override
        protected void onPassivate() {
            test.passivations += id().equals("s") ? 1 : 0;
        }

        private int ring(String till) {
            test.runs++;
            return entity(Till.class, till).await(new Till.Ring(test.changesAsk ? test.runs : 5));
        }

        @Override
        protected Integer apply(Integer sum, Event event) {
            return event instanceof Sold ? sum + 1 : sum;
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_failed_tell_does_not_poison_later_equal_requests(boolean hasWaited) {
        changesAsk = true;
        setRollout(hasWaited);
        shop.tell(new Shop.Sell());
        app.advance(SECOND);
        setRollout(false);
        app.advance(LONG);

        List<String> outcomes = new ArrayList<>();
        for (int hour = 0; hour < 3; hour++) {
            outcomes.add(outcomeOf(shop.ask(new Shop.Sell())));
            app.advance(Duration.ofHours(1));
        }
        assertThat(outcomes).containsOnly("ok");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_later_request_does_not_get_the_reply_of_a_lost_tell(boolean hasWaited) {
        setRollout(hasWaited);
        shop.tell(new Shop.Sell());
        app.advance(SECOND);
        app.restart();
        setRollout(false);
        app.advance(Duration.ofHours(5));

        shop.await(new Shop.Sell());
        assertThat(rings).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_rejection_that_the_handler_has_acted_on_is_kept(boolean waits) {
        isWalletEmpty = true;
        setRollout(waits);
        shop.tell(new Shop.Pay());
        app.advance(SECOND);
        isWalletEmpty = false;
        setRollout(false);
        app.advance(LONG);

        assertThat(app.state(Shop.class, "s")).isEqualTo(1);
        assertThat(rings).containsExactly("card");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_tell_whose_state_the_old_release_cannot_read_runs_again_after_a_move_and_after_the_rollout(boolean moves) {
        cart.await(new Cart.Open());
        setRollout(true);
        cart.tell(new Cart.Sell());
        app.advance(Duration.ofSeconds(2));
        if (moves) {
            move(() -> {
                var unused = cart.ask(new Cart.Look(), LONG);
            });
        }
        setRollout(false);
        app.advance(LONG);

        assertThat(rings).hasSize(moves ? 3 : 2);
        assertThat(app.state(Cart.class, "c")).as("only the last receipt").isEqualTo(new Cart.State(rings.size()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_short_outage_does_not_lose_the_replies(boolean hasOutage) {
        shop.await(new Shop.Open());
        setRollout(true);
        duringRing = () -> app.cluster().store().setDown(hasOutage);
        shop.tell(new Shop.Sell());
        app.advance(SECOND);
        duringRing = () -> {};
        app.cluster().store().setDown(false);
        app.advance(Duration.ofSeconds(30));
        var unused = shop.ask(new Shop.Look());
        app.advance(SECOND);

        moveShop();
        setRollout(false);
        app.advance(LONG);

        assertThat(rings).hasSize(1);
        assertThat(app.state(Shop.class, "s")).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_tell_whose_handler_awaits_when_the_move_begins_is_not_dropped(boolean overlaps) {
        shop.await(new Shop.Open());
        setRollout(true);
        ringTime = SECOND;
        if (overlaps) {
            duringRing = () -> {
                duringRing = () -> {};
                app.cluster().submitAfter(Duration.ofMillis(100), () -> {
                    app.injectFaults(InjectedFault.HAND_OFF);
                    for (int index = 0; index < 300; index++) {
                        var unused = shop.ask(new Shop.Look(), LONG);
                    }
                });
                app.cluster().submitAfter(Duration.ofMillis(800), app::stopFaults);
            };
        }
        shop.tell(new Shop.Sell());
        app.advance(Duration.ofSeconds(30));
        if (!overlaps) {
            moveShop();
        }
        assertThat(passivations).as("it has moved").isPositive();
        setRollout(false);
        app.advance(LONG);

        assertThat(rings).hasSize(1);
        assertThat(app.state(Shop.class, "s")).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_repeating_timer_does_not_repeat_its_ask(boolean repeats) {
        setRollout(true);
        shop.await(new Shop.Start(repeats ? "every" : "timer"));
        app.advance(LONG);
        setRollout(false);
        app.advance(LONG);

        assertThat(app.state(Shop.class, "s")).isEqualTo(1);
        assertThat(rings).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "throw", "passivate", "outage"})
    void a_pipe_result_does_not_repeat_its_ask_on_the_same_owner(String what) {
        setRollout(true);
        shop.await(new Shop.Start("pipe"));
        app.advance(Duration.ofSeconds(2));
        switch (what) {
            case "throw" -> outcomeOf(shop.ask(new Shop.Throw()));
            case "passivate" -> {
                for (int tries = 0; passivations == 0 && tries < 500; tries++) {
                    app.injectFaults(InjectedFault.PASSIVATION);
                    var unused = shop.ask(new Shop.Look(), LONG);
                    app.advance(Duration.ofMillis(10));
                }
                app.stopFaults();
            }
            case "outage" -> {
                app.cluster().store().setDown(true);
                outcomeOf(shop.ask(new Shop.Open()));
                app.advance(Duration.ofSeconds(20));
                app.cluster().store().setDown(false);
            }
            default -> {}
        }
        app.advance(Duration.ofSeconds(30));
        setRollout(false);
        app.advance(LONG);

        assertThat(app.state(Shop.class, "s")).isEqualTo(1);
        assertThat(rings).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_tell_to_an_erased_entity_survives_a_move(boolean isErased) {
        shop.await(new Shop.Open());
        if (isErased) {
            shop.await(new Shop.Erase());
        }
        setRollout(true);
        shop.tell(new Shop.Sell());
        app.advance(Duration.ofSeconds(2));
        moveShop();
        setRollout(false);
        app.advance(LONG);

        assertThat(rings).hasSize(1);
        assertThat(app.state(Shop.class, "s")).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_tell_in_a_rollout_takes_effect_ahead_of_a_later_expiry(boolean expires) {
        shop.await(expires ? new Shop.Start("expire") : new Shop.Open());
        setRollout(true);
        shop.tell(new Shop.Sell());
        app.advance(Duration.ofSeconds(20));
        moveShop();
        setRollout(false);
        app.advance(LONG);

        assertThat(rings).hasSize(1);
        assertThat(app.state(Shop.class, "s")).isEqualTo(expires ? 0 : 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_pipe_result_and_a_waiting_tell_keep_their_own_replies(boolean moves) {
        setRollout(true);
        shop.await(new Shop.Start("pipe"));
        shop.tell(new Shop.Sell());
        app.advance(Duration.ofSeconds(2));
        if (moves) {
            moveShop();
            moveShop();
        }
        setRollout(false);
        app.advance(LONG);

        assertThat(rings).hasSize(2);
        assertThat(app.state(Shop.class, "s")).isEqualTo(2);
    }

    @Test
    void a_tell_keeps_its_replies_through_a_rollout_of_several_days() {
        setRollout(true);
        shop.tell(new Shop.Sell());
        app.advance(Duration.ofHours(26));

        setRollout(false);
        app.advance(LONG);

        assertThat(rings).hasSize(1);
        assertThat(app.state(Shop.class, "s")).isEqualTo(1);
    }

    private String outcomeOf(CompletionStage<?> stage) {
        return app.await(stage.handle((value, failure) -> failure == null ? "ok" : failure.toString()));
    }

    private void moveShop() {
        move(() -> {
            var unused = shop.ask(new Shop.Look(), LONG);
        });
    }

    private void move(Runnable look) {
        for (int before = passivations; passivations == before; app.advance(Duration.ofMillis(10))) {
            app.injectFaults(InjectedFault.HAND_OFF);
            look.run();
        }
        app.stopFaults();
        app.advance(Duration.ofSeconds(15));
    }

    private void setRollout(boolean isInProgress) {
        app.cluster().runningNodes().forEach(node -> {
            EntitySchema shops = EntityTypeAccess.protocolOf(FORMER, "Shop").schema();
            EntitySchema carts = EntityTypeAccess.protocolOf(FORMER, "Cart").schema();
            node.typeContextOf(Shop.class).rollout().update(isInProgress ? shops : null, isInProgress);
            node.typeContextOf(Cart.class).rollout().update(isInProgress ? carts : null, isInProgress);
        });
    }
}
