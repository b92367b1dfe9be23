package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.Level;
import dev.muster.crdt.Presence;
import dev.muster.membership.NodeId;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import dev.muster.sharding.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Covers what an entity owns through its context, and replicated data in the kits. */
@Tag("extended")
class EntityContextTest {
    private final List<String> log = new ArrayList<>();
    private final Ticks ticks = new Ticks();

    /** Emits one number for each request. */
    static final class Ticks implements Flow.Publisher<Integer> {
        final List<Flow.Subscriber<? super Integer>> subscribers = new ArrayList<>();
        int limit;

        @Override
        public void subscribe(Flow.Subscriber<? super Integer> subscriber) {
            subscribers.add(subscriber);
            subscriber.onSubscribe(new Flow.Subscription() {
                private int sent;

                @Override
                public void request(long count) {
                    assertThat(count).isEqualTo(1);
                    if (sent < limit) {
                        subscriber.onNext(++sent);
                    }
                }

                @Override
                public void cancel() {
                    subscribers.remove(subscriber);
                }
            });
        }
    }

    static final class Room extends DurableEntity<Room, Integer> {
        record Note(String text) implements Request<Room, Void> {}

        record Changed(Presence.Diff diff) implements Request<Room, Void> {}

        record Tick() implements Request<Room, Void> {}

        record Do(String what) implements Request<Room, Void> {}

        record Members() implements Request<Room, Set<String>> {}

        record Visits() implements Request<Room, Long> {}

        private final EntityContext<Room> context = EntityContext.of(this);
        private final Set<String> members = new TreeSet<>();
        private final List<String> log;
        private final Ticks ticks;

        Room(List<String> log, Ticks ticks) {
            super(0);
            this.log = log;
            this.ticks = ticks;
            on(Members.class, get -> reply(Set.copyOf(members)));
            on(
                    Visits.class,
                    get -> reply(context.replicated().counters().get("visits").value()));
            on(Tick.class, tick -> save(state() + 1).thenDone());
            on(Do.class, action -> perform(action.what()));
            on(Note.class, note -> {
                log.add(note.text());
                return done();
            });
            on(Changed.class, changed -> {
                changed.diff()
                        .left()
                        .forEach(change -> members.remove(change.entry().key()));
                changed.diff()
                        .joined()
                        .forEach(change -> members.add(change.entry().key()));
                return done();
            });
        }

        @Override
        protected void onActivate() {
            context.closeOnStop(() -> log.add("closed"));
            context.closeOnStop(() -> {
                assertThat(id()).as("this resource fails to close").isNotEqualTo("r");
            });
            context.follow("ticks", ticks, tick -> new Tick());
            context.follow("members", context.replicated().presence(id()), Duration.ZERO, Changed::new);
        }

        private Effect<Void> perform(String what) {
            switch (what) {
                case "visit" -> context.replicated().counters().get("visits").increment();
                case "count" ->
                    context.follow("v", context.replicated().counters().get("visits"), n -> new Note("" + n));
                case "news" ->
                    context.follow(
                            "n",
                            topic("news", String.class),
                            update -> new Note(update instanceof Update.Item<String> item ? item.value() : "started"));
                case "tolerate" -> context.follow("ticks", ticks, tick -> new Tick(), e -> new Note(e.getMessage()));
                case "unfollow" -> context.unfollow("ticks");
                case "passivate" -> context.passivate();
                case "wait" -> pipe(new CompletableFuture<Boolean>(), done -> new Tick());
                case "erase" -> {
                    return forget().thenDone();
                }
                default -> throw new IllegalStateException(what);
            }
            return done();
        }
    }

    private Node.Builder node() {
        return Node.named("rooms").topics().entity(Room.class, () -> new Room(log, ticks));
    }

    @ParameterizedTest
    @ValueSource(strings = {"passivate", "erase", "idle"})
    void subscriptions_and_resources_end_with_the_instance(String ending) {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            EntityRef<Room> room = app.entity(Room.class, "r");
            room.await(ending.equals("idle") ? new Room.Tick() : new Room.Do(ending));

            app.advance(ending.equals("idle") ? Duration.ofHours(1) : Duration.ofSeconds(2));

            assertThat(log).containsExactly("closed");
            assertThat(ticks.subscribers).isEmpty();
        }
    }

    @Test
    void a_failed_instance_leaves_nothing_open() {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            EntityRef<Room> room = app.entity(Room.class, "r");
            assertThatThrownBy(() -> room.await(new Room.Do("fail"))).isInstanceOf(EntityFailed.class);

            app.replicated().presence("r").join("ann", Map.of());
            app.settle();

            assertThat(room.await(new Room.Members())).containsExactly("ann");
            assertThat(log).containsExactly("closed");
            assertThat(ticks.subscribers).hasSize(1);
        }
    }

    @Test
    void elements_are_requested_one_at_a_time_and_a_failure_restarts_the_entity_unless_it_is_handled() {
        ticks.limit = 500;
        EntityKit<Room> room = EntityKit.of(() -> new Room(log, ticks), "r");
        room.advance(Duration.ZERO);
        assertThat(room.state()).isEqualTo(500);

        ticks.limit = 0;
        ticks.subscribers.get(0).onError(new IllegalStateException("lost"));
        assertThatThrownBy(() -> room.advance(Duration.ZERO)).hasMessageContaining("lost");
        room.ask(new Room.Do("tolerate"));
        ticks.subscribers.get(0).onError(new IllegalStateException("lost again"));
        room.advance(Duration.ZERO);

        assertThat(log).containsExactly("closed", "lost again");
    }

    @Test
    void an_entity_kit_keeps_its_replicated_data_through_a_restart() {
        EntityKit<Room> room = EntityKit.of(() -> new Room(log, ticks), "kit");
        room.ask(new Room.Do("visit"));
        room.ask(new Room.Do("news"));
        room.restart();
        room.ask(new Room.Do("count"));
        room.ask(new Room.Do("unfollow"));

        EntityContext.replicatedIn(room).counters().get("visits").add(4);
        room.advance(Duration.ofDays(400));

        assertThat(log).startsWith("closed", "1", "5");
        assertThat(ticks.subscribers).isEmpty();
    }

    @Test
    void an_entity_follows_a_topic() {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            app.entity(Room.class, "r").await(new Room.Do("news"));
            app.settle();

            app.await(app.topic("news", String.class).publish("hello"));
            app.settle();

            assertThat(log).containsExactly("started", "hello");
        }
    }

    @Test
    void a_passivation_ends_a_remembered_entity_but_waits_for_pipes() {
        EntitySettings remembered = EntitySettings.defaults().withRemember(Remember.ENTITIES);
        try (ApplicationKit app =
                ApplicationKit.of(Node.named("r").entity(Room.class, () -> new Room(log, ticks), remembered), 1)) {
            app.entity(Room.class, "busy").await(new Room.Do("wait"));
            app.entity(Room.class, "busy").await(new Room.Do("passivate"));
            app.entity(Room.class, "done").await(new Room.Tick());
            app.entity(Room.class, "done").await(new Room.Do("passivate"));
            app.advance(Duration.ofMinutes(1));
            assertThat(ticks.subscribers).hasSize(1);

            ticks.subscribers.clear();
            app.restart();
            app.advance(Duration.ofMinutes(1));

            assertThat(ticks.subscribers).hasSize(1);
        }
    }

    @Test
    void a_request_that_is_already_queued_calls_a_passivation_off() {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            EntityRef<Room> room = app.entity(Room.class, "r");
            room.tell(new Room.Do("passivate"));
            room.tell(new Room.Tick());

            app.advance(Duration.ofSeconds(10));

            assertThat(log).isEmpty();
        }
    }

    @Test
    void replicas_converge_under_faults() {
        ApplicationKit.explore(30, this::node, app -> {
            app.replicated().counters().get("visits").add(100);
            app.await(app.replicated().flush(Level.ALL, Duration.ofSeconds(5)));
            app.injectFaults(InjectedFault.LOST_REQUEST, InjectedFault.DELAY, InjectedFault.PAUSE);
            List<CompletionStage<Void>> visits = new ArrayList<>();
            for (int index = 0; index < 12; index++) {
                visits.add(app.entity(Room.class, "r" + index).ask(new Room.Do("visit")));
            }
            app.advance(Duration.ofMinutes(1));
            app.settle();

            long total = app.replicated().counters().get("visits").value();
            assertThat(total)
                    .isGreaterThanOrEqualTo(100
                            + visits.stream()
                                    .filter(visit ->
                                            !visit.toCompletableFuture().isCompletedExceptionally())
                                    .count());
            for (int index = 0; index < 12; index++) {
                assertThat(app.entity(Room.class, "r" + index).await(new Room.Visits()))
                        .isEqualTo(total);
            }
        });
    }

    @Test
    void only_durable_keys_survive_the_loss_of_all_nodes() {
        ApplicationKit.explore(30, () -> node().durableKeys("visits"), app -> {
            app.replicated().counters().get("visits").add(7);
            app.replicated().counters().get("other").add(7);
            app.settle();
            app.restart();
            app.injectFaults(InjectedFault.CRASH, InjectedFault.FULL_RESTART);
            List<CompletionStage<Long>> reads = new ArrayList<>();
            for (int index = 0; index < 20; index++) {
                reads.add(app.entity(Room.class, "r" + index)
                        .ask(new Room.Visits())
                        .exceptionally(failure -> 7L));
                app.advance(Duration.ofSeconds(1));
            }
            app.settle();

            assertThat(reads).allSatisfy(read -> assertThat(app.await(read)).isEqualTo(7));
            assertThat(app.replicated().counters().get("visits").value()).isEqualTo(7);
            assertThat(app.replicated().counters().get("other").value()).isZero();
        });
    }

    @Test
    void merged_diffs_lead_to_the_same_members() {
        Presence.Entry first = new Presence.Entry("ann", "1", new NodeId("h", 1, 1), Map.of());
        Presence.Entry second = new Presence.Entry("ann", "1", first.node(), Map.of("is", "away"));
        Presence.Diff join = new Presence.Diff(List.of(new Presence.Change(first, Presence.Cause.JOINED)), List.of());
        Presence.Diff update = new Presence.Diff(
                List.of(new Presence.Change(second, Presence.Cause.UPDATED)),
                List.of(new Presence.Change(first, Presence.Cause.UPDATED)));
        Presence.Diff leave = new Presence.Diff(List.of(), List.of(new Presence.Change(second, Presence.Cause.LEFT)));

        Presence.Diff joinedAway = MergingPublisher.mergeDiffs(join, update);

        assertThat(joinedAway.joined()).containsExactly(new Presence.Change(second, Presence.Cause.JOINED));
        assertThat(MergingPublisher.mergeDiffs(joinedAway, leave).isEmpty()).isTrue();
        assertThat(MergingPublisher.mergeDiffs(update, leave))
                .isEqualTo(new Presence.Diff(List.of(), List.of(new Presence.Change(first, Presence.Cause.LEFT))));
    }

    static final class Poisoned extends Entity<Poisoned> {
        record Take(int number) implements Request<Poisoned, Void> {}

        private final Ticks ticks;

        Poisoned(List<String> log, Ticks ticks) {
            this.ticks = ticks;
            on(Take.class, take -> {
                if (take.number() == 2 && log.size() < 100) {
                    log.add("failed");
                    throw new IllegalStateException("a bug");
                }
                return done();
            });
        }

        @Override
        protected void onActivate() {
            EntityContext.of(this).follow("ticks", ticks, Take::new);
        }
    }

    @Test
    void an_update_that_always_fails_is_repeated_with_a_backoff_although_others_succeed() {
        ticks.limit = 2;
        try (ApplicationKit app =
                ApplicationKit.of(Node.named("p").entity(Poisoned.class, () -> new Poisoned(log, ticks)), 1)) {
            app.entity(Poisoned.class, "p").tell(new Poisoned.Take(0));

            app.advance(Duration.ofMinutes(1));

            assertThat(log).hasSizeBetween(10, 15);
        }
    }
}
