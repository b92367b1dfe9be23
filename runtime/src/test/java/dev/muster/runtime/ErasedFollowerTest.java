package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import dev.muster.sharding.Update;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Covers what an erased entity hears while it is only read. */
@Tag("extended")
class ErasedFollowerTest {
    private static final Duration TICK = Duration.ofMinutes(1);

    /** Keeps its players in a field, stores the messages of a topic, and stores a tick each minute. */
    static final class Room extends EventSourcedEntity<Room, Integer, Room.Noted> {
        record Noted(String text) {}

        record Note(String text) implements Request<Room, Void> {}

        record Joined(int count) implements Request<Room, Void> {}

        record Players() implements Request<Room, Integer> {}

        record Close() implements Request<Room, Void> {}

        private final EntityContext<Room> context = EntityContext.of(this);
        private int players;

        Room() {
            super(0);
            on(Note.class, note -> persist(new Noted(note.text())).thenDone());
            on(Players.class, get -> reply(players));
            on(Close.class, close -> forget().thenDone());
            on(Joined.class, joined -> {
                players += joined.count();
                return done();
            });
        }

        @Override
        protected void onActivate() {
            timers().every("tick", TICK, new Note("tick"));
            context.follow(
                    "players",
                    context.replicated().presence(id()),
                    Duration.ZERO,
                    diff -> new Joined(diff.joined().size() - diff.left().size()));
            context.follow(
                    "news",
                    topic("news", String.class),
                    update -> update instanceof Update.Item<String> item ? new Note(item.value()) : new Joined(0));
        }

        @Override
        protected Integer apply(Integer count, Noted noted) {
            return count + 1;
        }
    }

    /** Stores what it follows: a counter, and a room's events after its stored position. */
    static final class Archive extends DurableEntity<Archive, Archive.Kept> {
        record Kept(long position, List<String> lines) {}

        record Keep(long position, String line) implements Request<Archive, Void> {}

        record Retry() implements Request<Archive, Void> {}

        record Lines() implements Request<Archive, List<String>> {}

        record Erase() implements Request<Archive, Void> {}

        private final EntityContext<Archive> context = EntityContext.of(this);

        Archive() {
            super(new Kept(0, List.of()));
            on(Lines.class, get -> reply(state().lines()));
            on(Retry.class, retry -> {
                context.follow("it", context.replicated().counters().get("c"), value -> new Keep(0, "c" + value));
                return done();
            });
            on(Erase.class, erase -> forget().thenDone());
            on(
                    Keep.class,
                    keep -> save(new Kept(
                                    Math.max(keep.position(), state().position()),
                                    Stream.concat(state().lines().stream(), Stream.of(keep.line()))
                                            .toList()))
                            .thenDone());
        }

        private static void sendOneAndFail(Flow.Subscriber<? super String> subscriber) {
            subscriber.onNext("first");
            subscriber.onError(new IllegalStateException("broken"));
        }

        @Override
        protected void onActivate() {
            switch (id()) {
                case "counter" ->
                    context.follow("it", context.replicated().counters().get("c"), value -> new Keep(0, "c" + value));
                case "both" ->
                    List.of("a", "b")
                            .forEach(key -> context.follow(
                                    key, context.replicated().counters().get(key), value -> new Keep(0, key + value)));
                case "failing" ->
                    context.follow(
                            "it",
                            (Flow.Publisher<String>) Archive::sendOneAndFail,
                            line -> new Keep(0, line),
                            failure -> new Retry());
                case "topic" ->
                    context.follow(
                            "it",
                            topic("mail", String.class),
                            update ->
                                    new Keep(0, update instanceof Update.Item<String> item ? item.value() : "marker"));
                default ->
                    context.follow(
                            "it",
                            context.eventsOf(Room.class, "r").after(state().position()),
                            update -> new Keep(update.position().sequenceNr(), "event"));
            }
        }
    }

    private static Collected<List<String>> eraseAndWatch(ApplicationKit app, String id) {
        EntityRef<Archive> archive = app.entity(Archive.class, id);
        archive.await(new Archive.Keep(0, "old"));
        app.settle();
        archive.await(new Archive.Erase());
        Collected<List<String>> lines = app.collect(archive.watch(new Archive.Lines()));
        app.injectFaults(InjectedFault.HAND_OFF);
        app.advance(TICK.multipliedBy(5));
        app.settle();
        assertThat(app.ids(Archive.class)).as("stored after a mere watch").isEmpty();
        return lines;
    }

    @Test
    void the_current_value_is_stored_only_once_it_has_changed() {
        ApplicationKit.explore(10, () -> node(Remember.ENTITIES), app -> {
            Collected<List<String>> lines = eraseAndWatch(app, "counter");

            app.replicated().counters().get("c").add(1);
            app.settle();

            assertThat(lines.elements()).last().isEqualTo(List.of("c0", "c1"));
        });
    }

    @Test
    void withheld_updates_precede_the_one_that_wakes_the_entity() {
        try (ApplicationKit app = ApplicationKit.of(node(Remember.ENTITIES), 1)) {
            Collected<List<String>> lines = eraseAndWatch(app, "both");

            app.replicated().counters().get("a").add(1);
            app.settle();

            assertThat(lines.elements().get(lines.elements().size() - 1))
                    .containsExactlyInAnyOrder("a0", "b0", "a1")
                    .endsWith("a1");
        }
    }

    @Test
    void a_failure_after_a_withheld_update_reaches_the_entity() {
        try (ApplicationKit app = ApplicationKit.of(node(Remember.ENTITIES), 1)) {
            Collected<List<String>> lines = eraseAndWatch(app, "failing");

            app.replicated().counters().get("c").add(1);
            app.settle();

            assertThat(lines.elements()).last().isEqualTo(List.of("c0", "c1"));
        }
    }

    @Test
    void the_markers_of_a_feed_are_stored_only_with_its_next_message() {
        ApplicationKit.explore(10, () -> node(Remember.ENTITIES), app -> {
            Collected<List<String>> lines = eraseAndWatch(app, "topic");

            app.await(app.topic("mail", String.class).publish("new"));
            app.settle();

            assertThat(lines.elements()).last().isEqualTo(List.of("marker", "new"));
        });
    }

    @Test
    void old_events_are_stored_only_after_a_request_has_revived_the_entity() {
        try (ApplicationKit app = ApplicationKit.of(node(Remember.ENTITIES), 1)) {
            app.entity(Room.class, "r").await(new Room.Note("a"));
            app.entity(Room.class, "r").await(new Room.Note("b"));
            Collected<List<String>> lines = eraseAndWatch(app, "history");

            app.entity(Archive.class, "history").await(new Archive.Lines());
            app.settle();

            assertThat(lines.elements())
                    .last()
                    .isEqualTo(Collections.nCopies(app.events(Room.class, "r").size(), "event"));
        }
    }

    private static Node.Builder node(Remember remember) {
        return Node.named("rooms")
                .topics()
                .entity(Archive.class, Archive::new)
                .entity(Room.class, Room::new, EntitySettings.defaults().withRemember(remember));
    }

    private static EntityRef<Room> erase(EntityRef<Room> room) {
        room.await(new Room.Note("old"));
        room.await(new Room.Close());
        return room;
    }

    @ParameterizedTest
    @EnumSource(Remember.class)
    void a_watch_alone_stores_nothing_and_lets_the_entity_stop_again(Remember remember) {
        try (ApplicationKit app = ApplicationKit.of(node(remember), 1)) {
            EntityRef<Room> room = erase(app.entity(Room.class, "r"));

            Collected<Integer> players = app.collect(room.watch(new Room.Players()));
            app.advance(TICK.multipliedBy(5));
            players.cancel();
            app.advance(Duration.ofHours(1));
            app.await(app.topic("news", String.class).publish("unheard"));
            app.settle();

            assertThat(app.ids(Room.class)).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource(Remember.class)
    void a_join_is_heard_and_starts_the_timers(Remember remember) {
        try (ApplicationKit app = ApplicationKit.of(node(remember), 1)) {
            Collected<Integer> players =
                    app.collect(erase(app.entity(Room.class, "r")).watch(new Room.Players()));
            app.settle();

            app.replicated().presence("r").join("ann", Map.of());
            app.advance(TICK.plusSeconds(30));

            assertThat(players.elements()).containsExactly(0, 1);
            assertThat(app.events(Room.class, "r")).containsExactly(new Room.Noted("tick"));
        }
    }

    @Test
    void a_join_before_the_watch_starts_the_timers_too() {
        try (ApplicationKit app = ApplicationKit.of(node(Remember.ENTITIES), 1)) {
            EntityRef<Room> room = erase(app.entity(Room.class, "r"));
            app.replicated().presence("r").join("ann", Map.of());
            app.settle();

            Collected<Integer> players = app.collect(room.watch(new Room.Players()));
            app.advance(TICK.plusSeconds(30));

            assertThat(players.elements()).endsWith(1);
            assertThat(app.events(Room.class, "r")).containsExactly(new Room.Noted("tick"));
        }
    }

    @ParameterizedTest
    @EnumSource(Remember.class)
    void updates_that_write_revive_an_entity_whose_events_are_followed(Remember remember) {
        try (ApplicationKit app = ApplicationKit.of(node(remember), 1)) {
            erase(app.entity(Room.class, "r"));
            Collected<Room.Noted> events = app.collectValues(app.eventsOf(Room.class, "r"));
            app.settle();

            List<?> unused = List.of(
                    app.topic("news", String.class).publish("one"),
                    app.topic("news", String.class).publish("two"));
            app.settle();

            assertThat(events.elements()).containsExactly(new Room.Noted("one"), new Room.Noted("two"));
        }
    }

    @ParameterizedTest
    @EnumSource(Remember.class)
    void an_erased_singleton_starts_again(Remember remember) {
        try (ApplicationKit app = ApplicationKit.of(node(remember).singleton(Room.class, "r"), 1)) {
            erase(app.entity(Room.class, "r"));

            app.advance(TICK.plusSeconds(30));

            assertThat(app.events(Room.class, "r")).containsExactly(new Room.Noted("tick"));
        }
    }

    @Test
    @Tag("real-time")
    void a_watched_room_hears_joins_after_its_erasure_on_a_real_node(@TempDir Path data) {
        try (Node node = node(Remember.ENTITIES).data(data).start()) {
            AtomicInteger shown = new AtomicInteger(-1);
            Object unused = erase(node.entity(Room.class, "r"))
                    .watch(new Room.Players())
                    .forEach(shown::set);
            await().atMost(Duration.ofMinutes(1)).until(() -> shown.get() == 0);

            node.presence("r").join("ann", Map.of());

            await().atMost(Duration.ofMinutes(1)).until(() -> shown.get() == 1);
        }
    }
}
