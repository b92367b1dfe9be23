package dev.muster.runtime.store;

import static org.awaitility.Awaitility.await;

import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;

/** An application that puts a marker into everything that an entity can store. Each entity has its own marker. */
final class Secrets {
    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final Duration LATER = Duration.ofDays(1);
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(PATIENCE);
    private static final int WRITES_PER_DIARY = 3;

    private final int eventsPerWrite;
    private final Set<String> activatedLogbooks = ConcurrentHashMap.newKeySet();
    private volatile CompletableFuture<String> lastItem = new CompletableFuture<>();

    enum Kind {
        EVENT_SOURCED(Diary.class),
        REMEMBERED(Logbook.class),
        DURABLE(Profile.class),
        FAN_OUT(Survey.class);

        private final Class<?> type;

        Kind(Class<?> type) {
            this.type = type;
        }

        Class<?> type() {
            return type;
        }
    }

    Secrets(int eventsPerWrite) {
        this.eventsPerWrite = eventsPerWrite;
    }

    /** Returns the text with which all data of an entity starts. */
    static String markerOf(String id) {
        return "secret of " + id + ":";
    }

    static ConditionFactory patiently() {
        return await().atMost(PATIENCE).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(20));
    }

    Node.Builder declare(Node.Builder node) {
        return node.entity(Diary.class, Diary::new, PATIENT.withSnapshotEvery(WRITES_PER_DIARY * eventsPerWrite))
                .entity(
                        Logbook.class,
                        () -> new Logbook(this),
                        PATIENT.withSnapshotEvery(1).withRemember(Remember.ENTITIES))
                .entity(Profile.class, Profile::new, PATIENT)
                .entity(Survey.class, () -> new Survey(this), PATIENT)
                .entity(Clerk.class, Clerk::new, PATIENT);
    }

    /** Returns the ids of the remembered entities that have been activated, as a set that may be cleared. */
    Set<String> activatedLogbooks() {
        return activatedLogbooks;
    }

    /**
     * Creates an entity.
     *
     * @param awaitStored waits until the store contains a text
     */
    void create(Node node, Kind kind, String id, Consumer<String> awaitStored) {
        Consumer<String> awaitPart = part -> awaitStored.accept(markerOf(id) + part);
        switch (kind) {
            case EVENT_SOURCED -> {
                for (int write = 0; write < WRITES_PER_DIARY; write++) {
                    node.entity(Diary.class, id).once("key-" + write).await(new Diary.Write(eventsPerWrite));
                }
                List.of("event", "snapshot", "reply", "message", "reminder").forEach(awaitPart);
                patiently().until(() -> node.unanswered(Diary.class).isEmpty());
                copySnapshotToSecondSlot(NodeStore.open(node.system()), "Diary|" + id);
            }
            case REMEMBERED -> {
                // The list of remembered entities may still be recovering from the previous interruption.
                patiently()
                        .ignoreException(EntityFailed.class)
                        .untilAsserted(() -> node.entity(Logbook.class, id).await(new Logbook.Read()));
                node.entity(Logbook.class, id).await(new Logbook.Write());
                List.of("event", "snapshot").forEach(awaitPart);
            }
            case DURABLE -> {
                node.entity(Profile.class, id).once("key").await(new Profile.Write());
                List.of("state", "reply", "reminder").forEach(awaitPart);
            }
            case FAN_OUT -> {
                lastItem = new CompletableFuture<>();
                node.entity(Survey.class, id).await(Survey.start(new Survey.Plan(markerOf(id) + "state", "")));
                awaitPart.accept("patch");
                lastItem.complete("answer");
                node.entity(Survey.class, id).await(Survey.end());
            }
        }
    }

    static void erase(Node node, Kind kind, String id) {
        switch (kind) {
            case EVENT_SOURCED -> node.entity(Diary.class, id).await(new Diary.Erase());
            case REMEMBERED -> node.entity(Logbook.class, id).await(new Logbook.Erase());
            case DURABLE -> node.entity(Profile.class, id).await(new Profile.Erase());
            case FAN_OUT -> node.entity(Survey.class, id).await(Survey.forget());
        }
    }

    /** Returns whether an entity has the state that {@link #create} has given it. */
    boolean isWhole(Node node, Kind kind, String id) {
        String marker = markerOf(id);
        return switch (kind) {
            case EVENT_SOURCED ->
                node.entity(Diary.class, id)
                        .await(new Diary.Read())
                        .equals(new Pages(marker + "snapshot", WRITES_PER_DIARY * eventsPerWrite));
            case REMEMBERED ->
                node.entity(Logbook.class, id).await(new Logbook.Read()).equals(new Pages(marker + "snapshot", 1));
            case DURABLE ->
                node.entity(Profile.class, id).await(new Profile.Read()).equals(marker + "state");
            case FAN_OUT ->
                node.entity(Survey.class, id)
                        .await(Survey.awaitResult())
                        .plan()
                        .equals(new Survey.Plan(marker + "state", marker + "patch"));
        };
    }

    /** Stands in for a release with another state schema. */
    private static void copySnapshotToSecondSlot(DatabaseStore store, String persistenceId) {
        Snapshot first = patiently()
                .until(
                        () -> store.loadSnapshot(persistenceId, SnapshotRange.ALL)
                                .join(),
                        Optional::isPresent)
                .orElseThrow();
        String secondSlot = JournalGenerations.snapshotIdsOf(persistenceId).get(1);
        store.saveSnapshot(new Snapshot(
                        secondSlot, first.sequenceNr(), first.timestampMillis(), first.state(), first.metadata()))
                .join();
    }

    record Page(String text) {}

    record Pages(String text, int count) {
        Pages with(Page page) {
            return new Pages(page.text().replace("event", "snapshot"), count + 1);
        }
    }

    static final class Diary extends EventSourcedEntity<Diary, Pages, Page> {
        record Write(int events) implements Request<Diary, String> {}

        record Ring(String text) implements Request<Diary, Void> {}

        record Read() implements Request<Diary, Pages> {}

        record Erase() implements Request<Diary, Void> {}

        Diary() {
            super(new Pages("", 0));
            on(Diary.Write.class, write -> {
                String marker = markerOf(id());
                Page[] pages = new Page[write.events()];
                Arrays.fill(pages, new Page(marker + "event"));
                return persist(pages)
                        .thenSend(entity(Clerk.class, "clerk"), new Clerk.Note(marker + "message"))
                        .remind("ring", LATER, new Diary.Ring(marker + "reminder"))
                        .thenReply(stored -> marker + "reply");
            });
            on(Diary.Ring.class, ring -> done());
            on(Diary.Read.class, read -> reply(state()));
            on(Diary.Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected Pages apply(Pages pages, Page page) {
            return pages.with(page);
        }
    }

    static final class Logbook extends EventSourcedEntity<Logbook, Pages, Page> {
        record Write() implements Request<Logbook, Void> {}

        record Read() implements Request<Logbook, Pages> {}

        record Erase() implements Request<Logbook, Void> {}

        private final Secrets secrets;

        Logbook(Secrets secrets) {
            super(new Pages("", 0));
            this.secrets = secrets;
            on(
                    Logbook.Write.class,
                    write -> persist(new Page(markerOf(id()) + "event")).thenDone());
            on(Logbook.Read.class, read -> reply(state()));
            on(Logbook.Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected void onActivate() {
            secrets.activatedLogbooks.add(id());
        }

        @Override
        protected Pages apply(Pages pages, Page page) {
            return pages.with(page);
        }
    }

    static final class Profile extends DurableEntity<Profile, String> {
        record Write() implements Request<Profile, String> {}

        record Ring(String text) implements Request<Profile, Void> {}

        record Read() implements Request<Profile, String> {}

        record Erase() implements Request<Profile, Void> {}

        Profile() {
            super("");
            on(Profile.Write.class, write -> {
                String marker = markerOf(id());
                return save(marker + "state")
                        .remind("ring", LATER, new Profile.Ring(marker + "reminder"))
                        .thenReply(stored -> marker + "reply");
            });
            on(Profile.Ring.class, ring -> done());
            on(Profile.Read.class, read -> reply(state()));
            on(Profile.Erase.class, erase -> forget().thenDone());
        }
    }

    /** Has enough items for a patch log, which alone contains their results until the last item has ended. */
    static final class Survey extends Workflow<Survey, Survey.Plan> {
        private static final List<String> ITEMS =
                IntStream.range(0, 16).mapToObj(Integer::toString).toList();

        record Plan(String text, String result) {}

        Survey(Secrets secrets) {
            forEach(
                            "ask",
                            plan -> ITEMS,
                            item -> item,
                            (plan, item) -> call(key ->
                                    item.equals("15") ? secrets.lastItem : CompletableFuture.completedFuture("answer")))
                    .keep((plan, item, answer) ->
                            new Plan(plan.text(), plan.text().replace("state", "patch")));
        }
    }

    static final class Clerk extends DurableEntity<Clerk, Integer> {
        record Note(String text) implements Request<Clerk, Void> {}

        Clerk() {
            super(0);
            on(Note.class, note -> save(state() + 1).thenDone());
        }
    }
}
