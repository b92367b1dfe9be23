package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.bridge.OutsideCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Queries of an erased entity, sent as the HTTP API of another node sends them. */
class ErasedEntityQueriesTest {
    private static final Duration TICK = Duration.ofSeconds(20);
    private static final Duration SEVERAL_TICKS = TICK.multipliedBy(4);

    /** The user code that has run in the cart since its erasure. */
    private final List<String> calls = new ArrayList<>();

    private Consumer<Cart> onActivate = cart -> {};

    public static final class Cart extends DurableEntity<Cart, Integer> {
        public record Add() implements Request<Cart, Integer> {}

        public record Close() implements Request<Cart, Void> {}

        public record Report() implements Request<Cart, Void> {}

        public record Price() implements Request<Cart, Integer> {}

        public record Quote() implements Request<Cart, Integer> {}

        public record Loaded(int price) implements Request<Cart, Void> {}

        private final ErasedEntityQueriesTest test;
        private final Waiting<Integer> waiting = new Waiting<>();
        private int price;

        Cart(ErasedEntityQueriesTest test) {
            super(0);
            this.test = test;
            on(Add.class, add -> {
                test.calls.add("Add");
                return save(state() + 1).thenReply(count -> count);
            });
            on(Close.class, close -> forget().thenDone());
            on(
                    Report.class,
                    report -> save(state())
                            .thenSend(entity(Ledger.class, id()), new Ledger.Book())
                            .thenDone());
            on(Price.class, query -> reply(price));
            on(Quote.class, quote -> {
                test.calls.add("Quote");
                load(new Loaded(7));
                return replyLater(waiting);
            });
            on(Loaded.class, loaded -> {
                price = loaded.price();
                waiting.replyAll(price);
                return done();
            });
        }

        void load(Request<Cart, ?> result) {
            pipe(CompletableFuture.completedFuture(0), none -> result);
        }

        @Override
        protected void onActivate() {
            test.calls.add("onActivate");
            price = 5;
            timers().every("add", TICK, new Add());
            test.onActivate.accept(this);
        }
    }

    /** Answers late, so that an erasure of the sender has to wait. */
    public static final class Ledger extends DurableEntity<Ledger, Integer> {
        public record Book() implements Request<Ledger, Void> {}

        public record Booked() implements Request<Ledger, Void> {}

        private final Waiting<Void> waiting = new Waiting<>();

        public Ledger() {
            super(0);
            on(Book.class, book -> {
                timers().after("slow", Duration.ofMillis(700), new Booked());
                return replyLater(waiting);
            });
            on(Booked.class, booked -> {
                waiting.replyAll(null);
                return done();
            });
        }
    }

    @ParameterizedTest
    @EnumSource(Remember.class)
    void queries_follow_one_on_activate_whose_timers_are_held(Remember remember) {
        try (ClusterKit kit = ClusterKit.of(node(remember), 1)) {
            EntityRef<Cart> cart = erasedCart(kit);

            var prices = kit.collect(cart.watch(new Cart.Price()));
            assertThat(kit.await(query(cart, new Cart.Price()))).isEqualTo(5);
            kit.advance(SEVERAL_TICKS);

            assertThat(prices.elements()).containsExactly(5);
            assertThat(calls).containsExactly("onActivate");
        }
    }

    @Test
    void a_pipe_of_on_activate_completes_without_making_the_entity_remembered() {
        try (ClusterKit kit = ClusterKit.of(node(Remember.ENTITIES), 1)) {
            EntityRef<Cart> cart = erasedCart(kit);
            onActivate = started -> started.load(new Cart.Loaded(9));

            kit.await(query(cart, new Cart.Price()));
            kit.advance(Duration.ofSeconds(1));
            assertThat(kit.await(query(cart, new Cart.Price()))).isEqualTo(9);
            kit.restart();
            kit.advance(SEVERAL_TICKS);

            assertThat(calls).containsExactly("onActivate");
        }
    }

    @Test
    void a_command_starts_the_held_timers() {
        try (ClusterKit kit = ClusterKit.of(node(Remember.ENTITIES), 1)) {
            EntityRef<Cart> cart = erasedCart(kit);
            kit.await(query(cart, new Cart.Price()));

            kit.await(cart.ask(new Cart.Add()));
            kit.advance(TICK.plusSeconds(1));

            assertThat(calls).containsExactly("onActivate", "Add", "Add");
        }
    }

    @ParameterizedTest
    @EnumSource(Remember.class)
    void a_query_with_an_effect_runs_once(Remember remember) {
        try (ClusterKit kit = ClusterKit.of(node(remember), 1)) {
            EntityRef<Cart> cart = erasedCart(kit);

            assertThat(kit.await(query(cart, new Cart.Quote()))).isEqualTo(7);

            assertThat(calls).containsExactly("onActivate", "Quote");
        }
    }

    @Test
    void a_pipe_result_that_writes_makes_the_entity_remembered() {
        try (ClusterKit kit = ClusterKit.of(node(Remember.ENTITIES), 1)) {
            EntityRef<Cart> cart = erasedCart(kit);
            onActivate = started -> started.load(new Cart.Add());

            kit.await(query(cart, new Cart.Price()));
            kit.advance(Duration.ofSeconds(1));
            onActivate = started -> {};
            kit.restart();
            kit.advance(Duration.ofSeconds(10));

            assertThat(kit.ids(Cart.class)).containsExactly("c");
            assertThat(calls).containsExactly("onActivate", "Add", "onActivate");
        }
    }

    @Test
    void a_query_that_writes_leaves_no_data_without_being_remembered() {
        List<Boolean> outcomes = new ArrayList<>();
        ClusterKit.explore(30, () -> node(Remember.ENTITIES), kit -> {
            EntityRef<Cart> cart = erasedCart(kit);
            kit.await(query(cart, new Cart.Price()));
            kit.injectFaults(InjectedFault.STORE_FAILURE, InjectedFault.CRASH_AFTER_COMMIT);
            CompletableFuture<Integer> added = query(cart, new Cart.Add()).toCompletableFuture();
            kit.advance(Duration.ofSeconds(10));
            kit.stopFaults();
            boolean isStored = !kit.ids(Cart.class).isEmpty();
            outcomes.add(isStored);

            calls.clear();
            kit.restart();
            kit.advance(SEVERAL_TICKS);

            assertThat(added).isDone();
            if (isStored) {
                assertThat(calls).contains("Add");
            }
        });

        assertThat(outcomes).contains(true, false);
    }

    @Test
    void a_failure_of_on_activate_fails_the_query() {
        try (ClusterKit kit = ClusterKit.of(node(Remember.ENTITIES), 1)) {
            EntityRef<Cart> cart = erasedCart(kit);
            onActivate = started -> {
                throw new IllegalStateException("no prices");
            };

            CompletionStage<Integer> price = query(cart, new Cart.Price());
            kit.advance(SEVERAL_TICKS);

            assertThat(price).failsWithin(Duration.ZERO).withThrowableThat().withMessageContaining("no prices");
            assertThat(calls).containsExactly("onActivate");
        }
    }

    @Test
    void a_query_to_a_tombstone_does_not_revive_the_entity() {
        try (ClusterKit kit = ClusterKit.of(node(Remember.ENTITIES), 1)) {
            EntityRef<Cart> cart = kit.entity(Cart.class, "c");
            kit.await(cart.ask(new Cart.Report()));
            CompletionStage<Void> closed = cart.ask(new Cart.Close());
            kit.await(closed);

            assertThat(kit.await(query(cart, new Cart.Price()))).isEqualTo(5);
            kit.restart();
            kit.advance(SEVERAL_TICKS);

            assertThat(kit.ids(Cart.class)).isEmpty();
        }
    }

    private ClusterKit.Application node(Remember remember) {
        return ClusterKit.application()
                .entity(
                        Cart.class,
                        () -> new Cart(this),
                        EntitySettings.defaults().withRemember(remember))
                .entity(Ledger.class, Ledger::new);
    }

    private EntityRef<Cart> erasedCart(ClusterKit kit) {
        EntityRef<Cart> cart = kit.entity(Cart.class, "c");
        kit.await(cart.ask(new Cart.Add()));
        kit.await(cart.ask(new Cart.Close()));
        calls.clear();
        return cart;
    }

    private static <R> CompletionStage<R> query(EntityRef<Cart> cart, Request<Cart, R> query) {
        return OutsideCalls.query(cart, query, null, null);
    }
}
