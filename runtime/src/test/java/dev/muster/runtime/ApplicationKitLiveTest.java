package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Feed;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Topic;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Update;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Watches, event feeds and topics in the test kits. */
@Tag("extended")
class ApplicationKitLiveTest {
    record Chime(int count) {}

    static final class Bell extends DurableEntity<Bell, Integer> {
        record Ring() implements Request<Bell, Void> {}

        record RingIn(int days) implements Request<Bell, Void> {}

        record Count() implements Request<Bell, Integer> {}

        Bell() {
            super(0);
            on(Ring.class, ring -> {
                var unused = topic("chimes", Chime.class).publish(new Chime(state() + 1));
                return save(state() + 1).thenDone();
            });
            on(
                    RingIn.class,
                    ring -> save(state())
                            .remind("ring", Duration.ofDays(ring.days()), new Ring())
                            .thenDone());
            on(Count.class, count -> reply(state()));
        }
    }

    private static Node.Builder application() {
        return Node.named("live")
                .entity(Tally.class, Tally::new)
                .entity(Bell.class, Bell::new)
                .topics();
    }

    @Test
    void settle_returns_when_all_kinds_of_subscribers_have_caught_up() {
        try (ApplicationKit app = ApplicationKit.of(application(), 1)) {
            EntityRef<Tally> tally = app.entity(Tally.class, "t");
            Collected<Long> totals = app.collect(tally.watch(new Tally.Get()));
            Collected<Tally.Added> events = app.collectValues(app.eventsOf(Tally.class, "t"));
            Collected<Chime> chimes = app.collectValues(app.topic("chimes", Chime.class));
            app.settle();

            tally.tell(new Tally.Add(3));
            app.entity(Bell.class, "b").tell(new Bell.Ring());
            app.settle();

            assertThat(totals.elements()).containsExactly(0L, 3L);
            assertThat(events.elements()).containsExactly(new Tally.Added(3));
            assertThat(chimes.elements()).containsExactly(new Chime(1));
            assertThat(app.trace())
                    .contains(
                            "test -> Tally [t]: subscribes to the watch of Get[]",
                            "test <- Tally [t]: the watch of Get[] delivers 3",
                            "Bell [b] -> topic [chimes]: publishes Chime {\"count\":1}");
        }
    }

    @Test
    void settle_waits_for_a_poll_that_was_lost() {
        ApplicationKit.explore(40, ApplicationKitLiveTest::application, app -> {
            EntityRef<Tally> tally = app.entity(Tally.class, "t");
            Collected<Long> totals = app.collect(tally.watch(new Tally.Get()));
            Collected<Tally.Added> events =
                    app.collectValues(app.eventsOf(Tally.class, "t").after(0));

            app.injectFaults(InjectedFault.LOST_REQUEST, InjectedFault.LOST_REPLY);
            for (int count = 0; count < 5; count++) {
                tally.tell(new Tally.Add(1));
                app.advance(Duration.ofMillis(50));
            }
            app.settle();

            assertThat(totals.latest()).isEqualTo(app.state(Tally.class, "t"));
            assertThat(events.elements()).isEqualTo(app.events(Tally.class, "t"));
        });
    }

    @Test
    void idle_years_with_open_subscriptions_take_few_steps_and_cause_no_gap() {
        try (ApplicationKit app = ApplicationKit.of(application(), 1)) {
            EntityRef<Bell> bell = app.entity(Bell.class, "b");
            Collected<Integer> counts = app.collect(bell.watch(new Bell.Count()));
            Collected<Chime> chimes = app.collectValues(app.topic("chimes", Chime.class));
            bell.await(new Bell.RingIn(400));
            AtomicInteger steps = new AtomicInteger();
            app.invariant("few steps", () -> assertThat(steps.incrementAndGet()).isLessThan(5000));

            app.advance(Duration.ofDays(400).plusSeconds(1));

            assertThat(counts.elements()).containsExactly(0, 1);
            assertThat(chimes.elements()).containsExactly(new Chime(1));
            app.advance(Duration.ofDays(400));
        }
    }

    @Test
    void idle_months_take_few_steps_while_faults_are_injected() {
        ApplicationKit.explore(20, ApplicationKitLiveTest::application, app -> {
            Collected<Long> totals = app.collect(app.entity(Tally.class, "t").watch(new Tally.Get()));
            AtomicInteger steps = new AtomicInteger();
            app.invariant("few steps", () -> assertThat(steps.incrementAndGet()).isLessThan(5000));
            app.injectFaults();
            app.entity(Tally.class, "t").tell(new Tally.Add(1));

            app.advance(Duration.ofDays(90));

            assertThat(totals.latest()).isEqualTo(app.state(Tally.class, "t"));
        });
    }

    @Test
    void an_entity_is_passivated_on_time_after_its_last_watcher_has_left() {
        AtomicInteger instances = new AtomicInteger();
        Node.Builder node = Node.named("live").entity(Tally.class, () -> {
            instances.incrementAndGet();
            return new Tally();
        });
        try (ApplicationKit app = ApplicationKit.of(node, 1)) {
            Collected<Long> totals = app.collect(app.entity(Tally.class, "t").watch(new Tally.Get()));
            app.settle();
            int whileWatched = instances.get();
            app.advance(Duration.ofDays(30));
            assertThat(instances).hasValue(whileWatched);

            totals.cancel();
            app.advance(Duration.ofHours(1));
            app.entity(Tally.class, "t").await(new Tally.Get());

            assertThat(instances).hasValue(whileWatched + 1);
        }
    }

    @Test
    void subscriptions_survive_restarts_and_releases() {
        try (ApplicationKit app = ApplicationKit.of(application(), 1)) {
            Collected<Long> totals = app.collect(app.entity(Tally.class, "t").watch(new Tally.Get()));
            Collected<Tally.Added> events = app.collectValues(app.eventsOf(Tally.class, "t"));
            Topic<Chime> topic = app.topic("chimes", Chime.class);
            Collected<Update<Chime>> chimes = app.collect(topic);
            app.settle();

            app.restart();
            app.entity(Tally.class, "t").await(new Tally.Add(1));
            app.settle();
            app.switchTo(application());
            app.entity(Tally.class, "t").await(new Tally.Add(2));
            app.await(topic.publish(new Chime(7)));
            app.settle();

            assertThat(totals.elements()).containsExactly(0L, 1L, 3L);
            assertThat(events.elements()).containsExactly(new Tally.Added(1), new Tally.Added(2));
            assertThat(chimes.elements())
                    .extracting(update -> update.getClass().getSimpleName())
                    .containsExactly("Started", "Gap", "Gap", "Item");
        }
    }

    @Test
    void settle_names_the_subscribers_of_a_type_that_a_release_has_removed() {
        try (ApplicationKit app = ApplicationKit.of(application(), 1)) {
            app.collect(app.entity(Tally.class, "t").watch(new Tally.Get()));
            app.settle();

            app.switchTo(Node.named("live").entity(Bell.class, Bell::new));

            assertThatThrownBy(app::settle).hasMessageContaining("the subscribers of Tally [t] have not caught up");
        }
    }

    @Test
    void an_assertion_in_a_subscriber_fails_the_test() {
        try (ApplicationKit app = ApplicationKit.of(application(), 1)) {
            app.entity(Tally.class, "t")
                    .watch(new Tally.Get())
                    .subscribe(new Callback<>(
                            total -> assertThat(total).as("the total").isPositive()));

            assertThatThrownBy(app::settle)
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContaining("Seed 1 failed: A subscriber of Tally [t] failed: [the total]");
        }
    }

    @Test
    void a_gap_fails_a_test_that_collects_only_values() {
        try (ApplicationKit app = ApplicationKit.of(application(), 1)) {
            app.collectValues(app.topic("chimes", Chime.class));
            app.settle();

            app.restart();

            assertThatThrownBy(app::settle).hasMessageContaining("OWNER_CHANGED");
        }
    }

    @Test
    void a_failed_subscription_is_not_mistaken_for_an_empty_one() {
        try (ApplicationKit app = ApplicationKit.of(application(), 1)) {
            Collected<Long> totals = app.collect(app.entity(Tally.class, "t").watch(new Tally.Add(1)));

            app.settle();

            assertThat(totals.failure()).containsInstanceOf(RequestRejected.class);
            assertThatThrownBy(totals::elements).hasMessageContaining("cannot be watched");
        }
    }

    @Test
    void feeds_and_topics_cannot_be_used_after_the_kit_has_closed() {
        ApplicationKit app = ApplicationKit.of(application(), 1);
        Topic<Chime> topic = app.topic("chimes", Chime.class);
        Feed<Tally.Added> events = app.eventsOf(Tally.class, "t");
        Collected<Update<Chime>> chimes = app.collect(topic);

        app.close();

        assertThatThrownBy(() -> topic.publish(new Chime(1))).hasMessageContaining("is closed");
        assertThatThrownBy(() -> events.after(0).subscribe(new Callback<>(event -> {})))
                .hasMessageContaining("is closed");
        chimes.cancel();
    }

    @Test
    void an_invariant_must_not_publish() {
        try (ApplicationKit app = ApplicationKit.of(application(), 1)) {
            Topic<Chime> topic = app.topic("chimes", Chime.class);

            app.invariant("publishes", () -> {
                var unused = topic.publish(new Chime(1));
            });

            assertThatThrownBy(app::settle).hasMessageContaining("an invariant must not change the application");
        }
    }

    @Test
    void a_cancellation_on_another_thread_fails_the_run() {
        try (ApplicationKit app = ApplicationKit.of(application(), 1)) {
            Collected<Update<Chime>> chimes = app.collect(app.topic("chimes", Chime.class));

            CompletableFuture.runAsync(chimes::cancel, task -> new Thread(task, "other").start())
                    .exceptionally(swallowed -> null)
                    .join();

            assertThatThrownBy(app::settle).hasMessageContaining("The thread [other] canceled a subscription");
        }
    }

    @Test
    void an_entity_kit_shows_what_its_entity_has_published() {
        EntityKit<Bell> kit = EntityKit.of(Bell::new, "b");

        kit.ask(new Bell.Ring());
        kit.ask(new Bell.Ring());

        assertThat(kit.published("chimes", Chime.class)).containsExactly(new Chime(1), new Chime(2));
        assertThat(kit.published("other", Chime.class)).isEmpty();
        assertThat(kit.sent()).isEmpty();
        assertThatThrownBy(() -> kit.published("chimes", String.class)).isInstanceOf(UnserializableMessage.class);
    }

    private record Callback<T>(Consumer<T> action) implements Flow.Subscriber<T> {
        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(T element) {
            action.accept(element);
        }

        @Override
        public void onError(Throwable cause) {
            throw new AssertionError(cause);
        }

        @Override
        public void onComplete() {}
    }
}
