package dev.muster.runtime.consumer;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.EntityEvent;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.SnapshotSettings;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Deletes events while a rollback stalls their consumer, and while it catches up afterward. */
@Tag("extended")
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
class HeldConsumersTest {
    private static final Duration LONG = Duration.ofMinutes(3);

    /** With a snapshot after each event, the old release can run an entity whose events it cannot read. */
    private static final EntitySettings TRIMMED = EntitySettings.defaults().withSnapshots(new SnapshotSettings(1, 2));

    private final Set<String> handled = new LinkedHashSet<>();
    private final AtomicInteger erasingRuns = new AtomicInteger();
    private Supplier<CompletionStage<?>> work = () -> completedFuture(true);

    static final class Old {
        public static final class Cart extends EventSourcedEntity<Cart, Long, Cart.Paid> {
            public record Paid(long number) {}

            public record Pay() implements Request<Cart, Void> {}

            public record Erase() implements Request<Cart, Void> {}

            public record EraseLater() implements Request<Cart, Void> {}

            public record CallAndErase() implements Request<Cart, Void> {}

            public Cart(AtomicInteger erasingRuns) {
                super(0L);
                applyVersion(1); // It keeps the snapshots of the new release.
                on(Pay.class, pay -> persist(new Paid(state() + 1)).thenDone());
                on(Erase.class, erase -> {
                    erasingRuns.incrementAndGet();
                    return forget().thenDone();
                });
                on(
                        EraseLater.class,
                        later -> persist()
                                .remind("erase", Duration.ofSeconds(10), new Erase())
                                .thenDone());
                on(CallAndErase.class, erase -> {
                    entity(Bill.class, "calls").await(new Bill.Add(1));
                    return forget().thenDone();
                });
            }

            @Override
            protected Long apply(Long count, Paid paid) {
                return count + 1;
            }
        }
    }

    static final class New {
        public static final class Cart extends EventSourcedEntity<Cart, Long, Cart.Paid> {
            public record Paid(long number, String till) {}

            public record Pay() implements Request<Cart, Void> {}

            public record Erase() implements Request<Cart, Void> {}

            public record EraseLater() implements Request<Cart, Void> {}

            public record CallAndErase() implements Request<Cart, Void> {}

            public Cart(AtomicInteger erasingRuns) {
                super(0L);
                on(Pay.class, pay -> persist(new Paid(state() + 1, "north")).thenDone());
                on(Erase.class, erase -> {
                    erasingRuns.incrementAndGet();
                    return forget().thenDone();
                });
                on(
                        EraseLater.class,
                        later -> persist()
                                .remind("erase", Duration.ofSeconds(10), new Erase())
                                .thenDone());
                on(CallAndErase.class, erase -> {
                    entity(Bill.class, "calls").await(new Bill.Add(1));
                    return forget().thenDone();
                });
            }

            @Override
            protected Long apply(Long count, Paid paid) {
                return count + 1;
            }
        }
    }

    @Test
    void an_erasing_ask_succeeds_and_the_consumer_still_gets_the_event() {
        try (ApplicationKit app = stalled(1)) {
            app.entity(Old.Cart.class, "a").await(new Old.Cart.Erase());
            assertThat(app.state(Old.Cart.class, "a")).isEqualTo(0L);

            app.switchTo(newRelease());
            app.advance(LONG);

            assertThat(handled).containsExactly("1", "erased");
        }
    }

    @Test
    void the_events_of_an_erased_entity_stay_through_restarts_until_the_consumer_has_the_event() {
        for (int seed = 0; seed < 5; seed++) {
            handled.clear();
            try (ApplicationKit app = stalled(seed)) {
                app.entity(Old.Cart.class, "a").await(new Old.Cart.EraseLater());
                app.advance(LONG);
                app.restart();
                app.advance(LONG);

                app.switchTo(newRelease());
                app.advance(LONG);

                assertThat(handled).containsExactly("1", "erased");
            }
        }
    }

    @Test
    void a_held_consumer_gets_the_erasure_before_the_events_of_the_next_entity() {
        try (ApplicationKit app = behindAfterRollout()) {
            cart(app).tell(new New.Cart.Erase());
            cart(app).tell(new New.Cart.Pay());
            app.advance(LONG);
            assertThat(erasingRuns).hasValue(1);

            resume(app);

            assertThat(handled).containsExactly("1", "erased", "1048577");
        }
    }

    @Test
    void a_handler_that_has_acted_outside_runs_once() {
        try (ApplicationKit app = behindAfterRollout()) {
            cart(app).tell(new New.Cart.CallAndErase());
            app.advance(Duration.ofSeconds(30));

            resume(app);

            assertThat(handled).containsExactly("1", "erased");
            assertThat(app.state(Bill.class, "calls")).isEqualTo(1L);
        }
    }

    @Test
    void retention_waits_until_the_consumer_has_caught_up() {
        try (ApplicationKit app = behindAfterRollout()) {
            pay(app, 9);
            resume(app);
            assertThat(handled).hasSize(10).doesNotContain("gap");

            share(app).await(new ConsumerShare.Pause());
            pay(app, 6);
            resume(app);

            assertThat(handled).contains("gap");
        }
    }

    @Test
    void a_consumer_that_has_caught_up_delays_no_erasure() {
        try (ApplicationKit app = behindAfterRollout()) {
            resume(app);
            share(app).await(new ConsumerShare.Pause());
            pay(app, 1);

            cart(app).await(new New.Cart.Erase());

            assertThat(app.events(New.Cart.class, "a")).isEmpty();
        }
    }

    @Test
    void a_hold_ends_under_steady_load() {
        try (ApplicationKit app = behindAfterRollout()) {
            work = () -> cart(app).ask(new New.Cart.Pay());

            share(app).await(new ConsumerShare.Resume());
            app.advance(Duration.ofSeconds(10));

            assertThat(share(app).await(new ConsumerShare.GetReport()).isHeld()).isFalse();
        }
    }

    @Test
    void a_held_consumer_can_erase_the_entity_of_its_event() {
        try (ApplicationKit app = behindAfterRollout()) {
            work = () -> cart(app).ask(new New.Cart.Erase());

            resume(app);

            assertThat(handled).containsExactly("1", "erased");
        }
    }

    private ApplicationKit stalled(long seed) {
        ApplicationKit app = ApplicationKit.of(oldRelease(), seed);
        app.switchTo(newRelease());
        share(app).await(new ConsumerShare.Pause());
        pay(app, 1);
        app.advance(Duration.ofSeconds(1));
        app.switchTo(oldRelease());
        resume(app);
        return app;
    }

    private ApplicationKit behindAfterRollout() {
        ApplicationKit app = stalled(1);
        share(app).await(new ConsumerShare.Pause());
        app.switchTo(newRelease());
        return app;
    }

    private Node.Builder oldRelease() {
        return Node.named("shop")
                .entity(Bill.class, Bill::new)
                .entity(Old.Cart.class, () -> new Old.Cart(erasingRuns), TRIMMED)
                .consumer("till", Old.Cart.class, this::onEvent, erasure -> completedFuture(handled.add("erased")));
    }

    private Node.Builder newRelease() {
        return Node.named("shop")
                .entity(Bill.class, Bill::new)
                .entity(New.Cart.class, () -> new New.Cart(erasingRuns), TRIMMED)
                .consumer("till", New.Cart.class, this::onEvent, erasure -> completedFuture(handled.add("erased")));
    }

    private CompletionStage<?> onEvent(EntityEvent<?> event) {
        handled.add(event.isGap() ? "gap" : "" + event.sequenceNr());
        return work.get();
    }

    private static void pay(ApplicationKit app, int times) {
        for (int count = 0; count < times; count++) {
            cart(app).await(new New.Cart.Pay());
            app.advance(Duration.ofSeconds(1));
        }
    }

    private static void resume(ApplicationKit app) {
        share(app).await(new ConsumerShare.Resume());
        app.advance(LONG);
    }

    private static EntityRef<New.Cart> cart(ApplicationKit app) {
        return app.entity(New.Cart.class, "a");
    }

    private static EntityRef<ConsumerShare> share(ApplicationKit app) {
        return app.entity(ConsumerShare.class, "till|Cart|" + ShareLayout.STRIPES.shareOf("Cart|a"));
    }
}
