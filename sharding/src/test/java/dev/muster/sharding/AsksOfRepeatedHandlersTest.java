package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.sharding.bridge.EntityTypeAccess;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An ask that a handler sends before its write takes effect once, although that write has to wait. */
@SuppressWarnings("SameNameButDifferent") // Both releases use the same names.
class AsksOfRepeatedHandlersTest {
    private static final Duration LONG = Duration.ofMinutes(3);
    private static final EntitySchema FORMER = EntityTypeAccess.protocolOf(
                    ProtocolTable.of(
                            List.of(new EntityType<>(FormerShop.class, FormerShop::new, EntitySettings.defaults()))),
                    "Shop")
            .schema();

    private final ClusterKit app = ClusterKit.of(
            ClusterKit.application()
                    .entity(Shop.class, () -> new Shop(this))
                    .entity(Till.class, () -> new Till(this))
                    .entity(Price.class, Price::new),
            1);
    private final EntityRef<Shop> shop = app.entity(Shop.class, "s");
    private final EntityRef<Till> injectedTill = app.entity(Till.class, "t");
    private boolean usesInjectedReference;
    private boolean changesAsk;
    private boolean isJammed;
    private int runs;
    private int rings;
    private int passivations;

    enum Input {
        TELL,
        TIMER,
        PIPE_RESULT,
        REMINDER,
        OUTBOX_MESSAGE
    }

    static final class Till extends Entity<Till> {
        record Ring(int cents) implements Request<Till, Integer> {}

        record Get() implements Request<Till, Integer> {}

        private int receipts;

        Till(AsksOfRepeatedHandlersTest test) {
            on(Ring.class, ring -> {
                test.rings++;
                return reply(++receipts);
            });
            on(Get.class, get -> reply(receipts));
        }

        @Override
        protected void onActivate() {
            timers().every("stay", Duration.ofMinutes(1), new Get());
        }
    }

    static final class Price extends DurableEntity<Price, Integer> {
        record Raise() implements Request<Price, Void> {}

        record Get() implements Request<Price, Integer> {}

        Price() {
            super(5);
            on(Raise.class, raise -> save(state() + 1).thenDone());
            on(Get.class, get -> reply(state()));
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

    /** Its state is the sum of its receipt numbers. */
    static final class Shop extends EventSourcedEntity<Shop, Integer, Shop.Event> {
        sealed interface Event {}

        record Opened() implements Event {}

        /** The former release cannot read this. */
        record Sold(int receipt) implements Event {}

        record Sell() implements Request<Shop, Void> {}

        record Close() implements Request<Shop, Void> {}

        record Start(Input input) implements Request<Shop, Void> {}

        record StartTwice(Input input) implements Request<Shop, Void> {}

        record SendJam() implements Request<Shop, Void> {}

        record Jam() implements Request<Shop, Void> {}

        record Look() implements Request<Shop, Void> {}

        record SellAtPrice(boolean shouldRing) implements Request<Shop, Void> {}

        record RingAndOpen() implements Request<Shop, Integer> {}

        record SendClose() implements Request<Shop, Void> {}

        private final AsksOfRepeatedHandlersTest test;

        Shop(AsksOfRepeatedHandlersTest test) {
            super(0);
            this.test = test;
            on(Sell.class, sell -> persist(new Sold(ring())).thenDone());
            on(Close.class, close -> {
                ring();
                return forget().thenDone();
            });
            on(
                    SendJam.class,
                    send -> persist(new Opened())
                            .thenSend(entity(Shop.class, "other"), new Jam())
                            .thenDone());
            on(Jam.class, jam -> {
                if (test.isJammed) {
                    throw new IllegalStateException("jammed");
                }
                return done();
            });
            on(Look.class, look -> done());
            on(SellAtPrice.class, sell -> {
                int price = entity(Price.class, "p").await(new Price.Get());
                if (sell.shouldRing()) {
                    entity(Till.class, "t").await(new Till.Ring(price));
                }
                return persist(new Sold(price)).thenDone();
            });
            on(RingAndOpen.class, open -> {
                int receipt = ring();
                return persist(new Opened()).thenReply(sum -> receipt);
            });
            on(Start.class, start -> start(start.input()));
            on(StartTwice.class, start -> {
                if (start.input() == Input.OUTBOX_MESSAGE) {
                    return persist(new Opened())
                            .thenSend(self(), new Sell())
                            .thenSend(self(), new Sell())
                            .thenDone();
                }
                var unused = start(start.input());
                return start(start.input());
            });
            on(
                    SendClose.class,
                    send -> persist(new Opened())
                            .thenSend(entity(Shop.class, "s"), new Close())
                            .thenDone());
        }

        private Effect<Void> start(Input input) {
            switch (input) {
                case TELL -> self().tell(new Sell());
                case TIMER -> timers().after("sell", Duration.ofSeconds(1), new Sell());
                case PIPE_RESULT -> pipe(CompletableFuture.completedFuture(1), one -> new Sell());
                case REMINDER -> {
                    return persist(new Opened())
                            .remind("sell", Duration.ofSeconds(1), new Sell())
                            .thenDone();
                }
                case OUTBOX_MESSAGE -> {
                    return persist(new Opened()).thenSend(self(), new Sell()).thenDone();
                }
            }
            return done();
        }

        @Override
        protected void onPassivate() {
            test.passivations += id().equals("s") ? 1 : 0;
        }

        private int ring() {
            test.runs++;
            EntityRef<Till> till = test.usesInjectedReference ? test.injectedTill : entity(Till.class, "t");
            return till.await(new Till.Ring(test.changesAsk ? test.runs : 5));
        }

        @Override
        protected Integer apply(Integer sum, Event event) {
            return event instanceof Sold sold ? sum + sold.receipt() : sum;
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    static Stream<Arguments> inputsAndReferences() {
        return Stream.of(Input.values())
                .flatMap(input -> Stream.of(Arguments.of(input, false), Arguments.of(input, true)));
    }

    @ParameterizedTest
    @MethodSource("inputsAndReferences")
    void a_handler_that_waits_for_a_rollout_gets_the_reply_of_its_first_run(Input input, boolean isInjected) {
        usesInjectedReference = isInjected;
        setRollout(true);

        shop.await(new Shop.Start(input));
        app.advance(LONG);
        setRollout(false);
        app.advance(LONG);

        assertThat(runs).isGreaterThan(1);
        assertThat(injectedTill.await(new Till.Get())).isOne();
        assertThat(app.state(Shop.class, "s")).isEqualTo(1);
    }

    @Test
    void a_keyed_request_that_has_sent_an_ask_fails_during_a_rollout_and_can_be_retried() {
        setRollout(true);
        assertThatThrownBy(() -> shop.once("k").await(new Shop.Sell())).isInstanceOf(EntityFailed.class);

        setRollout(false);
        shop.once("k").await(new Shop.Sell());

        assertThat(injectedTill.await(new Till.Get())).isOne();
    }

    @ParameterizedTest
    @EnumSource(names = {"TELL", "REMINDER", "OUTBOX_MESSAGE"})
    void a_later_input_sends_its_own_ask(Input input) {
        setRollout(true);
        shop.await(new Shop.Start(input));
        app.advance(LONG);
        setRollout(false);
        app.advance(LONG);

        shop.await(new Shop.Start(input));
        app.advance(LONG);

        assertThat(app.state(Shop.class, "s")).isEqualTo(1 + 2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_read_is_sent_again_unless_the_handler_has_acted_on_it(boolean shouldRing) {
        setRollout(true);
        shop.tell(new Shop.SellAtPrice(shouldRing));
        app.advance(Duration.ofSeconds(1));

        app.entity(Price.class, "p").await(new Price.Raise());
        setRollout(false);
        app.advance(LONG);

        assertThat(app.state(Shop.class, "s")).isEqualTo(shouldRing ? 5 : 6);
        assertThat(rings).isEqualTo(shouldRing ? 1 : 0);
    }

    @Test
    void a_tell_that_has_only_read_moves_with_its_shard() {
        setRollout(true);
        shop.tell(new Shop.SellAtPrice(false));
        app.advance(Duration.ofSeconds(1));

        move();
        setRollout(false);
        app.advance(LONG);

        assertThat(app.state(Shop.class, "s")).isEqualTo(5);
    }

    @Test
    void a_handler_that_has_changed_another_entity_writes_although_a_tell_waits() {
        setRollout(true);
        shop.tell(new Shop.SellAtPrice(false));
        app.advance(Duration.ofSeconds(1));

        assertThat(shop.await(new Shop.RingAndOpen())).isOne();
    }

    @Test
    void an_erasing_message_sends_its_ask_once() {
        app.entity(Shop.class, "owner").await(new Shop.SendClose());
        app.advance(LONG);

        assertThat(runs).isGreaterThan(1);
        assertThat(injectedTill.await(new Till.Get())).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_ask_whose_contents_have_changed_is_refused(boolean isInjected) {
        usesInjectedReference = isInjected;
        changesAsk = true;
        setRollout(true);

        shop.tell(new Shop.Sell());
        app.advance(LONG);
        setRollout(false);
        app.advance(LONG);

        assertThat(injectedTill.await(new Till.Get())).isOne();
        assertThat(app.trace()).contains("with other contents");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_failed_write_does_not_repeat_an_ask(boolean hasKey) {
        shop.await(new Shop.Sell());
        app.cluster().store().setDown(true);

        if (hasKey) {
            var unused = shop.once("k").ask(new Shop.Sell(), LONG.multipliedBy(2));
        } else {
            shop.tell(new Shop.Sell());
        }
        app.advance(LONG);
        app.cluster().store().setDown(false);
        app.advance(LONG);

        assertThat(runs).isEqualTo(2);
        assertThat(app.state(Shop.class, "s")).isEqualTo(1 + 2);
    }

    @ParameterizedTest
    @EnumSource(names = {"TELL", "PIPE_RESULT", "REMINDER", "OUTBOX_MESSAGE"})
    void the_next_owner_gets_the_reply_of_the_first_run(Input input) {
        setRollout(true);
        shop.await(new Shop.Start(input));
        app.advance(Duration.ofSeconds(2));

        move();
        move();
        setRollout(false);
        app.advance(LONG);

        assertThat(rings).isOne();
        assertThat(app.state(Shop.class, "s")).isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"TELL", "PIPE_RESULT", "OUTBOX_MESSAGE"})
    void equal_inputs_that_move_each_get_a_reply_of_their_own(Input input) {
        setRollout(true);
        var unused = shop.ask(new Shop.StartTwice(input));
        app.advance(Duration.ofSeconds(2));

        move();
        setRollout(false);
        app.advance(LONG);
        shop.await(new Shop.Start(input));
        app.advance(LONG);

        assertThat(rings).isEqualTo(3);
        assertThat(app.state(Shop.class, "s")).isEqualTo(1 + 2 + 3);
    }

    @Test
    void a_reminder_whose_ask_has_changed_after_a_move_fails_once_and_then_starts_afresh() {
        changesAsk = true;
        setRollout(true);
        shop.await(new Shop.Start(Input.REMINDER));
        app.advance(Duration.ofSeconds(2));

        move();
        setRollout(false);
        app.advance(LONG);

        assertThat(app.trace()).contains("with other contents");
        assertThat(app.state(Shop.class, "s")).isEqualTo(2);
    }

    @Test
    void a_move_waits_for_a_tell_that_has_sent_an_ask() {
        setRollout(true);
        shop.tell(new Shop.Sell());
        app.advance(Duration.ofSeconds(1));

        startMove();
        app.advance(Duration.ofSeconds(5));
        setRollout(false);
        app.advance(LONG);

        assertThat(rings).isOne();
        assertThat(app.state(Shop.class, "s")).isEqualTo(1);
    }

    @Test
    void a_blocked_tell_does_not_repeat_its_ask_after_a_move() {
        isJammed = true;
        shop.await(new Shop.SendJam());
        shop.tell(new Shop.Close());
        app.advance(Duration.ofSeconds(1));

        move();
        isJammed = false;
        app.advance(LONG);

        assertThat(rings).isOne();
    }

    @Test
    void a_blocked_keyed_request_fails_with_an_unknown_outcome_instead_of_repeating_its_ask() {
        isJammed = true;
        shop.await(new Shop.SendJam());
        CompletionStage<Void> reply = shop.once("k").ask(new Shop.Close(), LONG);
        app.advance(Duration.ofMillis(100));

        move();
        isJammed = false;
        app.advance(LONG);

        assertThat(rings).isOne();
        Throwable thrown = app.await(reply.handle((value, failure) -> failure));
        assertThat(thrown)
                .isInstanceOfSatisfying(
                        EntityFailed.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(RequestOutcome.UNKNOWN));
    }

    private void move() {
        startMove();
        app.advance(Duration.ofSeconds(15));
    }

    private void startMove() {
        for (int before = passivations; passivations == before; app.advance(Duration.ofMillis(10))) {
            app.injectFaults(InjectedFault.HAND_OFF);
            var unused = shop.ask(new Shop.Look(), LONG);
        }
        app.stopFaults();
    }

    private void setRollout(boolean isInProgress) {
        app.cluster()
                .runningNodes()
                .forEach(node ->
                        node.typeContextOf(Shop.class).rollout().update(isInProgress ? FORMER : null, isInProgress));
    }
}
