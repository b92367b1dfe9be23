package dev.muster.sharding;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.sharding.testkit.simulation.StoredData;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An erasure commits in its turn, and what it leaves behind finishes its work and then goes away. */
@SuppressWarnings("SameNameButDifferent") // Both kinds of entity have the same requests.
class TombstoneTest {
    private final World world = new World();
    private final ClusterKit kit = ClusterKit.of(world.application(), 1);

    /** What the entities share with a test. */
    static final class World {
        final List<String> activations = new ArrayList<>();
        int erasures;
        boolean isClerkDown;

        ClusterKit.Application application() {
            EntitySettings remembered = EntitySettings.defaults().withRemember(Remember.ENTITIES);
            return ClusterKit.application()
                    .entity(Log.class, () -> new Log(this), remembered.withSnapshotEvery(3))
                    .entity(Card.class, () -> new Card(this), remembered)
                    .entity(Clerk.class, () -> new Clerk(this));
        }
    }

    static final class Log extends EventSourcedEntity<Log, List<String>, Log.Noted> {
        record Noted(String text) {}

        record Note(String text) implements Request<Log, Void> {}

        record Report(String text) implements Request<Log, Void> {}

        record Erase() implements Request<Log, Void> {}

        private final World world;

        Log(World world) {
            super(List.of());
            this.world = world;
            on(Note.class, note -> persist(new Noted(note.text())).thenDone());
            on(
                    Report.class,
                    report -> persist()
                            .thenSend(entity(Clerk.class, "clerk"), new Clerk.File(report.text()))
                            .thenDone());
            on(Erase.class, erase -> forget().thenRun(last -> world.erasures++).thenDone());
            onReply(
                    Clerk.File.class,
                    (file, none) -> persist(new Noted("filed " + file.text())).thenDone());
        }

        @Override
        protected void onActivate() {
            world.activations.add(id());
        }

        @Override
        protected List<String> apply(List<String> notes, Noted event) {
            return plus(notes, event.text());
        }
    }

    static final class Card extends DurableEntity<Card, List<String>> {
        record Note(String text) implements Request<Card, Void> {}

        record Report(String text) implements Request<Card, Void> {}

        record Erase() implements Request<Card, Void> {}

        private final World world;

        Card(World world) {
            super(List.of());
            this.world = world;
            on(Note.class, note -> save(plus(state(), note.text())).thenDone());
            on(
                    Report.class,
                    report -> save(state())
                            .thenSend(entity(Clerk.class, "clerk"), new Clerk.File(report.text()))
                            .thenDone());
            on(Erase.class, erase -> forget().thenRun(last -> world.erasures++).thenDone());
            onReply(
                    Clerk.File.class,
                    (file, none) -> save(plus(state(), "filed " + file.text())).thenDone());
        }

        @Override
        protected void onActivate() {
            world.activations.add(id());
        }
    }

    /** Exchanges outbox messages with the other two. While it is down, it takes neither a message nor a reply. */
    static final class Clerk extends DurableEntity<Clerk, List<String>> {
        record File(String text) implements Request<Clerk, Void> {}

        /** Sends a note, or the erasure if the text is empty. */
        record Send(boolean toLog, String text) implements Request<Clerk, Void> {}

        private final World world;

        Clerk(World world) {
            super(List.of());
            this.world = world;
            on(File.class, file -> note(file.text()));
            on(Send.class, send -> send.toLog() ? send(LOG, send.text()) : send(CARD, send.text()));
            onReply(Log.Note.class, (note, none) -> note("noted " + note.text()));
            onReply(Card.Note.class, (note, none) -> note("noted " + note.text()));
            onReply(Log.Erase.class, (erase, none) -> note("erased"));
            onReply(Card.Erase.class, (erase, none) -> note("erased"));
        }

        private <E extends Entity<E>> Effect<Void> send(Kind<E> kind, String text) {
            return save(state())
                    .thenSend(
                            entity(kind.type(), "e"),
                            text.isEmpty() ? kind.erase() : kind.note().apply(text))
                    .thenDone();
        }

        private Effect<Void> note(String text) {
            if (world.isClerkDown) {
                throw new IllegalStateException("down");
            }
            return save(plus(state(), text)).thenDone();
        }
    }

    record Kind<E extends Entity<E>>(
            Class<E> type,
            Function<String, Request<E, Void>> note,
            Function<String, Request<E, Void>> report,
            Request<E, Void> erase) {
        EntityRef<E> in(ClusterKit kit) {
            return kit.entity(type, "e");
        }

        void note(ClusterKit kit, String text) {
            in(kit).await(note.apply(text));
        }

        void noteOnce(ClusterKit kit, String text) {
            in(kit).once(text).await(note.apply(text));
        }

        void report(ClusterKit kit, String text) {
            in(kit).await(report.apply(text));
        }

        void erase(ClusterKit kit) {
            in(kit).await(erase);
        }

        void tellErasure(ClusterKit kit) {
            in(kit).tell(erase);
        }

        Clerk.Send message(String text) {
            return new Clerk.Send(type == Log.class, text);
        }

        Object notes(ClusterKit kit) {
            return kit.state(type, "e");
        }

        StoredData data(ClusterKit kit) {
            return kit.cluster().store().dataOf(type.getSimpleName() + "|e");
        }

        Optional<DeliveryRecord> tombstone(ClusterKit kit) {
            return data(kit).tombstone();
        }

        @Override
        public String toString() {
            return type.getSimpleName();
        }
    }

    static final Kind<Log> LOG = new Kind<>(Log.class, Log.Note::new, Log.Report::new, new Log.Erase());
    static final Kind<Card> CARD = new Kind<>(Card.class, Card.Note::new, Card.Report::new, new Card.Erase());

    static List<Kind<?>> kinds() {
        return List.of(LOG, CARD);
    }

    @AfterEach
    void close() {
        kit.close();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void only_an_unused_key_revives_an_erased_entity(Kind<?> kind) {
        IntStream.range(0, 3000).forEach(number -> kind.noteOnce(kit, "n" + number));
        kind.erase(kit);
        kit.advance(ofMinutes(5));
        world.activations.clear();

        for (String used : List.of("n0", "n2999")) {
            assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.noteOnce(kit, used));
        }
        kit.advance(ofMinutes(5));
        assertThat(world.activations).isEmpty();

        kind.noteOnce(kit, "new");
        assertThat(world.activations).containsExactly("e");
        assertThat(kind.notes(kit)).isEqualTo(List.of("new"));
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void an_entity_without_messages_or_keys_leaves_no_tombstone(Kind<?> kind) {
        kind.note(kit, "secret");

        kind.erase(kit);

        assertThat(kind.tombstone(kit)).isEmpty();
        assertThat(kit.trace()).doesNotContain("tombstone");
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void an_erasing_message_takes_effect_once_among_a_stream_of_others(Kind<?> kind) {
        kind.note(kit, "secret");

        for (int number = 0; number < 200; number++) {
            kit.entity(Clerk.class, "page" + number % 10).tell(kind.message("visit"));
            if (number == 50) {
                clerk(kit).tell(kind.message(""));
            }
            kit.advance(ofMillis(10));
        }
        kit.settle();

        assertThat((List<?>) kind.notes(kit)).isNotEmpty().allMatch("visit"::equals);
        assertThat(clerkNotes(kit)).containsExactly("erased");
        assertThat(world.erasures).isEqualTo(1);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void an_erasure_does_not_wait_for_a_receiver_that_is_down(Kind<?> kind) {
        world.isClerkDown = true;
        kind.note(kit, "secret");
        kind.report(kit, "farewell");

        kind.erase(kit);

        assertThat(kind.notes(kit)).isEqualTo(List.of());
        assertThat(kind.data(kit).journal()).isEmpty();
        assertThat(kit.ids(kind.type())).isEmpty();
        assertThat(kind.tombstone(kit).orElseThrow().entries()).anyMatch(OutgoingMessage.class::isInstance);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void an_erased_entity_delivers_its_messages_without_being_revived(Kind<?> kind) {
        world.isClerkDown = true;
        kind.report(kit, "first");
        kind.report(kit, "second");
        kind.erase(kit);
        world.activations.clear();

        kit.restart();
        world.isClerkDown = false;
        kit.advance(ofMinutes(2));
        kit.restart();
        kit.settle();

        assertThat(clerkNotes(kit)).containsExactly("first", "second");
        assertThat(world.activations).isEmpty();
        assertThat(kit.ids(kind.type())).isEmpty();
        assertThat(kind.tombstone(kit)).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_new_entity_sends_after_the_erased_one_and_gets_only_its_own_replies(Kind<?> kind) {
        world.isClerkDown = true;
        kind.report(kit, "old");
        kind.erase(kit);

        kind.report(kit, "new");
        kit.restart();
        world.isClerkDown = false;
        kit.advance(ofMinutes(2));

        assertThat(clerkNotes(kit)).containsExactly("old", "new");
        assertThat(kind.notes(kit)).isEqualTo(List.of("filed new"));
        assertThat(kind.tombstone(kit)).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_resent_message_gets_its_reply_and_does_not_run_again(Kind<?> kind) {
        world.isClerkDown = true;
        clerk(kit).await(kind.message("secret"));
        kit.advance(ofSeconds(1));
        kind.erase(kit);
        kit.advance(ofMinutes(5));
        assertThat(kind.tombstone(kit).orElseThrow().entries()).anyMatch(HandledMessage.class::isInstance);

        kit.restart();
        world.isClerkDown = false;
        kit.advance(ofMinutes(5));

        assertThat(clerkNotes(kit)).containsExactly("noted secret");
        assertThat(kit.ids(kind.type())).isEmpty();
        assertThat(kind.tombstone(kit)).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_key_is_refused_after_an_erasure_and_also_by_the_next_entity(Kind<?> kind) {
        kind.noteOnce(kit, "secret");
        kind.erase(kit);
        kit.restart();

        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.noteOnce(kit, "secret"));
        assertThat(kit.ids(kind.type())).isEmpty();

        kind.noteOnce(kit, "new");
        kit.restart();

        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.noteOnce(kit, "secret"));
        assertThat(kind.notes(kit)).isEqualTo(List.of("new"));
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void the_marks_of_keys_have_no_contents_and_go_away_after_a_day(Kind<?> kind) {
        kind.noteOnce(kit, "secret");
        kind.erase(kit);
        world.activations.clear();
        DeliveryRecord tombstone = kind.tombstone(kit).orElseThrow();
        assertThat(tombstone.replies()).isEmpty();
        assertThat(tombstone.toString()).doesNotContain("secret");

        kit.advance(ofDays(1).minusMinutes(1));
        assertThat(kind.tombstone(kit)).isPresent();
        kit.advance(ofMinutes(5));

        assertThat(kind.tombstone(kit)).isEmpty();
        assertThat(world.activations).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void an_erasing_tell_outlasts_an_outage_that_begins_at_any_of_its_steps(Kind<?> kind) {
        for (int delayMillis = 0; delayMillis < 20; delayMillis++) {
            kind.noteOnce(kit, "secret " + delayMillis);

            kind.tellErasure(kit);
            kit.advance(ofMillis(delayMillis));
            kit.cluster().store().setDown(true);
            kit.advance(ofSeconds(20));
            kit.cluster().store().setDown(false);
            kit.advance(ofMinutes(2));

            assertThat(kind.notes(kit)).as("after %d ms", delayMillis).isEqualTo(List.of());
            assertThat(kit.ids(kind.type())).isEmpty();
        }
    }

    /** Every fault can strike between the steps of an erasure, the upkeep of its tombstone, and the next entity's write. */
    @ParameterizedTest
    @MethodSource("kinds")
    void messages_take_effect_once_across_erasures_under_faults(Kind<?> kind) {
        ClusterKit.explore(60, World::new, World::application, (faulty, app) -> {
            List<String> sent =
                    IntStream.range(0, 4).mapToObj(round -> "m" + round).toList();
            for (String text : sent) {
                faulty.isClerkDown = true;
                app.stopFaults();
                kind.report(app, text);
                clerk(app).await(kind.message(""));
                clerk(app).await(kind.message(text));
                faulty.isClerkDown = false;
                app.injectFaults();
                app.advance(ofSeconds(15));
                app.stopFaults();
                app.advance(ofMinutes(5));
                assertThat(kind.notes(app)).asString().contains(text).doesNotContain("m" + (sent.indexOf(text) - 1));
            }
            kind.report(app, "last");
            clerk(app).await(kind.message(""));
            app.injectFaults();
            app.advance(ofSeconds(15));
            app.stopFaults();
            app.advance(ofMinutes(10));

            assertThat(clerkNotes(app))
                    .filteredOn(text -> !text.contains("e"))
                    .containsExactlyElementsOf(plus(sent, "last"));
            assertThat(clerkNotes(app)).filteredOn("erased"::equals).hasSize(sent.size() + 1);
            assertThat(app.ids(kind.type())).isEmpty();
            assertThat(kind.tombstone(app)).isEmpty();
        });
    }

    static EntityRef<Clerk> clerk(ClusterKit kit) {
        return kit.entity(Clerk.class, "clerk");
    }

    static List<String> clerkNotes(ClusterKit kit) {
        return ((List<?>) kit.state(Clerk.class, "clerk"))
                .stream().map(String.class::cast).toList();
    }

    private static List<String> plus(List<String> notes, String text) {
        return Stream.concat(notes.stream(), Stream.of(text)).toList();
    }
}
