package dev.muster.runtime.live;

import static dev.muster.runtime.live.LiveUpdatesOnTwoNodesTest.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entities.foundation.request.AskRegistry;
import dev.muster.entities.foundation.subscription.Subscriptions;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Update;
import dev.muster.sharding.Update.GapReason;
import dev.muster.sharding.Wire;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Live updates while real nodes start, leave and stop, and from the stores that they leave behind. */
@Tag("slow")
@Tag("real-time")
class LiveUpdatesAcrossRestartsTest {
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1));

    @TempDir
    private Path data;

    @Test
    void subscriptions_continue_when_their_owner_leaves_and_those_on_that_node_fail() {
        try (Node first = tallies().start()) {
            List<Recorder<Long>> watchers = new ArrayList<>();
            List<Recorder<Update<Tally.Reached>>> followers = new ArrayList<>();
            List<Recorder<Update<Long>>> subscribers = new ArrayList<>();
            List<Recorder<Long>> leaving = new ArrayList<>();
            Node second = tallies().seeds(first.self().node().address()).start();
            try (second) {
                for (int index = 0; index < 16; index++) {
                    String id = "t" + index;
                    first.entity(Tally.class, id).await(new Tally.Add(1));
                    watchers.add(started(first.entity(Tally.class, id).watch(new Tally.Get())));
                    leaving.add(started(second.entity(Tally.class, id).watch(new Tally.Get())));
                    followers.add(started(first.eventsOf(Tally.class, id).after(0)));
                    subscribers.add(started(first.topic(id, Long.class)));
                }
            }

            for (int index = 0; index < 16; index++) {
                first.entity(Tally.class, "t" + index).await(new Tally.Add(1));
                first.topic("t" + index, Long.class)
                        .publish(7L)
                        .toCompletableFuture()
                        .join();
            }

            eventually(() -> {
                assertThat(watchers).allMatch(watcher -> watcher.elements.equals(List.of(1L, 2L)));
                assertThat(followers)
                        .extracting(Recorder::valuesAndGaps)
                        .containsOnly(List.of(new Tally.Reached(1), new Tally.Reached(2)));
                // A topic has two gaps if it was first rebalanced to the second node.
                assertThat(subscribers)
                        .map(subscriber ->
                                subscriber.valuesAndGaps().stream().distinct().toList())
                        .containsOnly(List.of(7L), List.of(GapReason.OWNER_CHANGED, 7L));
                assertThat(leaving).allMatch(watcher -> watcher.failure instanceof NotOwner);
                assertThat(Subscriptions.of(second.system()).feeds()).isEmpty();
            });
        }
    }

    @Test
    void a_stopped_node_refuses_subscribers_and_leaves_no_subscriber_threads() {
        Flow.Publisher<Long> watch;
        String prefix;
        try (Node node = Node.named("threads").entity(Idler.class, Idler::new).start()) {
            prefix = node.system().name() + "-muster-subscriber";
            watch = node.entity(Idler.class, "one").watch(new Idler.Get());
            assertThat(threadNames()).noneMatch(name -> name.startsWith(prefix));
            started(watch);
            assertThat(threadNames()).anyMatch(name -> name.startsWith(prefix));
            assertThatThrownBy(() -> node.topic("news", Long.class)).hasMessageContaining("topics()");
        }

        Recorder<Long> late = Recorder.of(watch);

        eventually(() -> assertThat(late.failure).isInstanceOf(NotOwner.class));
        eventually(() -> assertThat(threadNames()).noneMatch(name -> name.startsWith(prefix)));
    }

    @Test
    void a_parked_poll_is_not_among_the_asks_that_a_shutdown_waits_for() {
        try (Node node = Node.named("parked").entity(Idler.class, Idler::new).start()) {
            started(node.entity(Idler.class, "one").watch(new Idler.Get()));

            assertThat(AskRegistry.of(node.system()).whenCurrentAsksComplete()).isDone();
        }
    }

    @Test
    void an_entity_stays_in_memory_only_while_it_is_watched() {
        EntitySettings hasty = PATIENT.withPassivateAfter(Duration.ofSeconds(1));
        try (Node node =
                Node.named("idle").entity(Idler.class, Idler::new, hasty).start()) {
            Recorder<Long> watcher = started(node.entity(Idler.class, "watched").watch(new Idler.Get()));
            for (int round = 1; round <= 2; round++) {
                int passivations = round;
                node.entity(Idler.class, "unwatched").await(new Idler.Get());
                eventually(() -> assertThat(Idler.UNWATCHED_PASSIVATIONS).hasValue(passivations));
            }
            assertThat(Idler.WATCHED_PASSIVATIONS).hasValue(0);

            watcher.subscription.cancel();

            eventually(() -> assertThat(Idler.WATCHED_PASSIVATIONS).hasValue(1));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"sqlite", "postgresql"})
    void a_follower_catches_up_on_a_history_of_many_pages(String store) {
        Node.Builder builder = Node.named("history").entity(FirstPurse.class, FirstPurse::new, PATIENT);
        if (store.equals("sqlite")) {
            builder.data(data);
        } else {
            PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
            builder.postgresql(PostgresqlServer.shared().createDatabase());
        }
        int total = 50_000;
        try (Node node = builder.start()) {
            for (int written = 0; written < total; written += 500) {
                node.entity(FirstPurse.class, "mine").await(new FirstPurse.Put(500));
            }
            AtomicLong inOrder = new AtomicLong();

            node.eventsOf(FirstPurse.class, "mine").after(0).subscribe(new Flow.Subscriber<Update<Euros>>() {
                @Override
                public void onSubscribe(Flow.Subscription subscription) {
                    subscription.request(Long.MAX_VALUE);
                }

                @Override
                public void onNext(Update<Euros> update) {
                    boolean isNext = update instanceof Update.Item<Euros> item
                            && item.value().euros() == inOrder.get() + 1;
                    inOrder.set(isNext ? inOrder.get() + 1 : Long.MIN_VALUE);
                }

                @Override
                public void onError(Throwable cause) {}

                @Override
                public void onComplete() {}
            });

            eventually(() -> assertThat(inOrder).hasValue(total));
            assertThat(Subscriptions.of(node.system()).failedPollCount()).isZero();
        }
    }

    @Test
    void stored_events_are_upcast_and_one_that_the_upcast_drops_is_a_gap() {
        storeEuros();

        try (Node node = start(Purse.class, Purse::new)) {
            Recorder<Update<Cents>> follower =
                    Recorder.of(node.eventsOf(Purse.class, "mine").after(0));

            eventually(() -> assertThat(follower.valuesAndGaps())
                    .containsExactly(new Cents(100), GapReason.UNREADABLE, new Cents(300)));
        }
    }

    @Test
    void a_stored_event_that_cannot_be_decoded_fails_only_the_followers_that_need_it() {
        storeEuros();

        try (Node node = start(BrokenPurse.class, BrokenPurse::new)) {
            Recorder<Update<Cents>> live = started(node.eventsOf(BrokenPurse.class, "mine"));
            Recorder<Update<Cents>> late =
                    Recorder.of(node.eventsOf(BrokenPurse.class, "mine").after(0));

            eventually(() -> assertThat(late.failure).isInstanceOf(UnserializableMessage.class));
            assertThat(live.failure).isNull();
        }
    }

    private void storeEuros() {
        try (Node node = start(FirstPurse.class, FirstPurse::new)) {
            node.entity(FirstPurse.class, "mine").await(new FirstPurse.Put(3));
        }
    }

    private <E extends Entity<E>> Node start(Class<E> type, Supplier<E> factory) {
        return Node.named("purses")
                .data(data)
                .entity(type, factory, PATIENT.withSnapshotEvery(3))
                .start();
    }

    private Node.Builder tallies() {
        return Node.named("leave").data(data).topics().entity(Tally.class, Tally::new, PATIENT);
    }

    private static <T> Recorder<T> started(Flow.Publisher<T> publisher) {
        Recorder<T> recorder = Recorder.of(publisher);
        eventually(
                () -> assertThat(recorder.elements).as("%s", recorder.failure).isNotEmpty());
        return recorder;
    }

    private static List<String> threadNames() {
        return Thread.getAllStackTraces().keySet().stream().map(Thread::getName).toList();
    }

    static final class Idler extends Entity<Idler> {
        static final AtomicInteger WATCHED_PASSIVATIONS = new AtomicInteger();
        static final AtomicInteger UNWATCHED_PASSIVATIONS = new AtomicInteger();

        record Get() implements Request<Idler, Long> {}

        Idler() {
            on(Get.class, get -> reply(0L));
        }

        @Override
        protected void onPassivate() {
            switch (id()) {
                case "watched" -> WATCHED_PASSIVATIONS.incrementAndGet();
                case "unwatched" -> UNWATCHED_PASSIVATIONS.incrementAndGet();
                default -> {}
            }
        }
    }

    @Wire("Money")
    record Euros(long euros) {}

    @Wire(value = "Money", version = 2)
    record Cents(long cents) {}

    /** Stores the events 1, 2, 3 and so on. */
    @Wire("Purse")
    static final class FirstPurse extends EventSourcedEntity<FirstPurse, Long, Euros> {
        record Put(int events) implements Request<FirstPurse, Void> {}

        FirstPurse() {
            super(0L);
            applyVersion(1);
            on(
                    Put.class,
                    put -> persist(LongStream.rangeClosed(state() + 1, state() + put.events())
                                    .mapToObj(Euros::new)
                                    .toArray(Euros[]::new))
                            .thenDone());
        }

        @Override
        protected Long apply(Long count, Euros event) {
            return count + 1;
        }
    }

    static final class Purse extends EventSourcedEntity<Purse, Long, Cents> {
        record Count() implements Request<Purse, Long> {}

        Purse() {
            super(0L);
            upcast(Euros.class, old -> old.euros() == 2 ? null : new Cents(100 * old.euros()));
            on(Purse.Count.class, count -> reply(state()));
        }

        @Override
        protected Long apply(Long count, Cents event) {
            return count + 1;
        }
    }

    /** Recovers from its snapshot, so it never has to decode the old events itself. */
    @Wire("Purse")
    static final class BrokenPurse extends EventSourcedEntity<BrokenPurse, Long, Cents> {
        record Count() implements Request<BrokenPurse, Long> {}

        BrokenPurse() {
            super(0L);
            applyVersion(1);
            upcast(Euros.class, old -> {
                throw new IllegalStateException("on purpose");
            });
            on(BrokenPurse.Count.class, count -> reply(state()));
        }

        @Override
        protected Long apply(Long count, Cents event) {
            return count + 1;
        }
    }
}
