package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.EntityContext;
import dev.muster.runtime.Node;
import dev.muster.runtime.upgrade.ErasureContent.Score;
import dev.muster.runtime.upgrade.WorkContent.Notebook;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Two entity types with the same behavior, through which other contents store each form in a journal, a snapshot and a
 * durable state. This class itself stores the event count and the erasure number of a snapshot. Added by bd94942b2.
 */
@SuppressWarnings("SameNameButDifferent") // Each entity type has its own requests.
final class FolderContent implements StoreContent {
    static final int SNAPSHOT_EVERY = 50;
    static final int KEPT_EVENTS = 80;

    /** The line that makes an entity run a pipe, until it has the line {@link #DOWNLOADED}. */
    static final String DOWNLOADING = "downloading";

    static final String DOWNLOADED = "downloaded";

    /** The line with which a sender records the reply to its message. A rejection is recorded as its code. */
    static final String ANSWERED = "answered";

    private static final String PADDING = "padding";

    private final boolean isGateOpen;
    private final StoreDatabase database;
    private final Set<String> active = ConcurrentHashMap.newKeySet();
    private final Set<String> passedOnce = ConcurrentHashMap.newKeySet();

    FolderContent(boolean isGateOpen, StoreDatabase database) {
        this.isGateOpen = isGateOpen;
        this.database = database;
    }

    enum Place {
        JOURNAL,
        SNAPSHOT,
        STATE;

        String idOf(String name) {
            return name + "-in-" + this;
        }
    }

    enum Action {
        /** Adds the argument as a line. */
        NOTE,
        PASSIVATE,
        /** Sends a message that stays in the outbox while the gate is closed, so that an erasure has to wait. */
        BLOCK,
        ERASE,
        /** Erases the entity, but fails after its first run while the gate is closed. */
        ERASE_AT_GATE,
        /** Awaits an increment of the score with this entity's id, and erases the entity. */
        COUNT_AND_ERASE,
        /** Sets a reminder for {@link #COUNT_AND_ERASE}. */
        REMIND,
        /** Sends the action that the argument names to the entity whose id is this one's without "sender-of-". */
        SEND
    }

    static final class Folder extends EventSourcedEntity<Folder, List<String>, Folder.Noted> {
        record Noted(String line) {}

        /** Replies with the number of lines. */
        record Add(String line) implements Request<Folder, Integer> {}

        record Run(Action action, String argument) implements Request<Folder, Void> {}

        record Read() implements Request<Folder, List<String>> {}

        private final EntityContext<Folder> context = EntityContext.of(this);
        private final FolderContent content;

        Folder(FolderContent content) {
            super(List.of());
            this.content = content;
            on(Add.class, add -> persist(new Noted(add.line())).thenReply(List::size));
            on(Read.class, read -> reply(state()));
            on(Run.class, this::run);
            onReply(Run.class, (run, none) -> note(content.lineForReply()));
            onRejectedWithCode(
                    Run.class, (run, rejection) -> note(rejection.code().orElseThrow()));
        }

        private Effect<Void> run(Run run) {
            return switch (run.action()) {
                case NOTE -> note(run.argument());
                case PASSIVATE -> {
                    context.passivate();
                    yield done();
                }
                case BLOCK ->
                    persist()
                            .thenSend(entity(Notebook.class, id()), new Notebook.Write("unblocked", true))
                            .thenDone();
                case ERASE -> forget().thenDone();
                case ERASE_AT_GATE -> {
                    content.passOnce(id());
                    yield forget().thenDone();
                }
                case COUNT_AND_ERASE -> {
                    entity(Score.class, id()).await(new Score.Count());
                    yield forget().thenDone();
                }
                case REMIND ->
                    persist()
                            .remind("erase", Duration.ZERO, new Run(Action.COUNT_AND_ERASE, ""))
                            .thenDone();
                case SEND ->
                    persist()
                            .thenSend(
                                    entity(Folder.class, receiverOf(id())), new Run(Action.valueOf(run.argument()), ""))
                            .thenDone();
            };
        }

        private Effect<Void> note(String line) {
            return persist(new Noted(line)).thenDone();
        }

        @Override
        protected void onActivate() {
            content.active.add(id());
            if (isDownloading(state())) {
                pipe(WorkContent.pass(content.isGateOpen), none -> new Run(Action.NOTE, DOWNLOADED));
            }
        }

        @Override
        protected void onPassivate() {
            content.active.remove(id());
        }

        @Override
        protected List<String> apply(List<String> lines, Noted event) {
            return plus(lines, event.line());
        }
    }

    static final class Card extends DurableEntity<Card, List<String>> {
        /** Replies with the number of lines. */
        record Add(String line) implements Request<Card, Integer> {}

        record Run(Action action, String argument) implements Request<Card, Void> {}

        record Read() implements Request<Card, List<String>> {}

        private final EntityContext<Card> context = EntityContext.of(this);
        private final FolderContent content;

        Card(FolderContent content) {
            super(List.of());
            this.content = content;
            on(Add.class, add -> save(plus(state(), add.line())).thenReply(List::size));
            on(Read.class, read -> reply(state()));
            on(Run.class, this::run);
            onReply(Run.class, (run, none) -> note(content.lineForReply()));
            onRejectedWithCode(
                    Run.class, (run, rejection) -> note(rejection.code().orElseThrow()));
        }

        private Effect<Void> run(Run run) {
            return switch (run.action()) {
                case NOTE -> note(run.argument());
                case PASSIVATE -> {
                    context.passivate();
                    yield done();
                }
                case BLOCK ->
                    save(state())
                            .thenSend(entity(Notebook.class, id()), new Notebook.Write("unblocked", true))
                            .thenDone();
                case ERASE -> forget().thenDone();
                case ERASE_AT_GATE -> {
                    content.passOnce(id());
                    yield forget().thenDone();
                }
                case COUNT_AND_ERASE -> {
                    entity(Score.class, id()).await(new Score.Count());
                    yield forget().thenDone();
                }
                case REMIND ->
                    save(state())
                            .remind("erase", Duration.ZERO, new Run(Action.COUNT_AND_ERASE, ""))
                            .thenDone();
                case SEND ->
                    save(state())
                            .thenSend(entity(Card.class, receiverOf(id())), new Run(Action.valueOf(run.argument()), ""))
                            .thenDone();
            };
        }

        private Effect<Void> note(String line) {
            return save(plus(state(), line)).thenDone();
        }

        @Override
        protected void onActivate() {
            content.active.add(id());
            if (isDownloading(state())) {
                pipe(WorkContent.pass(content.isGateOpen), none -> new Run(Action.NOTE, DOWNLOADED));
            }
        }

        @Override
        protected void onPassivate() {
            content.active.remove(id());
        }
    }

    /** One folder or card. */
    final class Handle {
        final String id;
        private final Node node;
        private final Place place;

        private Handle(Node node, Place place, String id) {
            this.node = node;
            this.place = place;
            this.id = id;
        }

        String typeName() {
            return place == Place.STATE ? "Card" : "Folder";
        }

        /** Returns the entity that sends messages to this one. */
        Handle sender() {
            return new Handle(node, place, "sender-of-" + id);
        }

        void note(String line) {
            run(Action.NOTE, line);
        }

        void run(Action action) {
            run(action, "");
        }

        void send(Action action) {
            run(Action.SEND, action.name());
        }

        private void run(Action action, String argument) {
            if (place == Place.STATE) {
                ask(node, Card.class, id, new Card.Run(action, argument));
            } else {
                ask(node, Folder.class, id, new Folder.Run(action, argument));
            }
        }

        /** Adds a line with itself as the idempotency key. */
        int addOnce(RequestContext context, String line) {
            var reply = place == Place.STATE
                    ? node.entity(Card.class, id)
                            .withContext(context)
                            .once(line)
                            .ask(new Card.Add(line), PATIENCE)
                    : node.entity(Folder.class, id)
                            .withContext(context)
                            .once(line)
                            .ask(new Folder.Add(line), PATIENCE);
            return reply.toCompletableFuture().join();
        }

        /** Returns the lines without those of {@link #awaitStored}. */
        List<String> lines() {
            List<String> lines = place == Place.STATE
                    ? ask(node, Card.class, id, new Card.Read())
                    : ask(node, Folder.class, id, new Folder.Read());
            return lines.stream().filter(line -> !line.equals(PADDING)).toList();
        }

        void awaitLines(String... expected) {
            await().atMost(PATIENCE).untilAsserted(() -> assertThat(lines()).containsExactly(expected));
        }

        /** Makes the next request recover the entity from the store. */
        void passivate() {
            run(Action.PASSIVATE);
            await().atMost(PATIENCE).until(() -> !active.contains(id));
        }

        /** Waits until the entity's place contains each text. For a snapshot, this first writes enough events. */
        void awaitStored(String... texts) {
            if (place == Place.SNAPSHOT) {
                IntStream.range(0, SNAPSHOT_EVERY).forEach(number -> note(PADDING));
            }
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(storedBytes()).as(id).contains(texts));
        }

        /** Like {@link #awaitStored}, but causes a snapshot with stored replies, which overtake no erasure. */
        void awaitStoredWithoutEvents(String... texts) {
            await().atMost(PATIENCE.multipliedBy(3)).untilAsserted(() -> {
                for (int reads = 0; place == Place.SNAPSHOT && reads < SNAPSHOT_EVERY; reads++) {
                    node.entity(Folder.class, id)
                            .once(UUID.randomUUID().toString())
                            .await(new Folder.Read());
                }
                assertThat(storedBytes()).as(id).contains(texts);
            });
        }

        private String storedBytes() {
            return StoreDatabase.payloadsOf(
                    typeName() + "|" + id,
                    switch (place) {
                        case JOURNAL -> database.events();
                        case SNAPSHOT -> database.snapshots();
                        case STATE -> database.states();
                    });
        }
    }

    Handle find(Node node, Place place, String name) {
        return new Handle(node, place, place.idOf(name));
    }

    @Override
    public void register(Node.Builder builder) {
        // A node waits until the stop deadline for a pipe that the gate holds.
        EntitySettings settings = isGateOpen
                ? EntitySettings.defaults()
                : EntitySettings.defaults().withStopDeadline(Duration.ofSeconds(2));
        builder.settings(Map.of("muster.once.most", KeyContent.INLINE_REPLIES))
                .entity(
                        Folder.class,
                        () -> new Folder(this),
                        settings.withSnapshotEvery(SNAPSHOT_EVERY).withKeptEvents(KEPT_EVENTS))
                .entity(Card.class, () -> new Card(this), settings)
                .api(api -> api.expose(Folder.class, Folder.Add.class).expose(Card.class, Card.Add.class));
    }

    @Override
    public void write(Node node) {
        Handle counted = find(node, Place.SNAPSHOT, "counted");
        counted.note("oldest");
        counted.addOnce(RequestContext.empty(), "keyed");
        counted.awaitStored("muster-events ");

        Handle revived = find(node, Place.SNAPSHOT, "revived");
        revived.note("before");
        revived.run(Action.ERASE);
        revived.note("after");
        revived.awaitStored("muster-erased ");
    }

    private String lineForReply() {
        if (!isGateOpen) {
            throw new IllegalStateException("the gate is closed");
        }
        return ANSWERED;
    }

    private void passOnce(String id) {
        if (!isGateOpen && !passedOnce.add(id)) {
            throw new IllegalStateException("the gate is closed");
        }
    }

    private static String receiverOf(String senderId) {
        return senderId.substring("sender-of-".length());
    }

    private static boolean isDownloading(List<String> lines) {
        return lines.contains(DOWNLOADING) && !lines.contains(DOWNLOADED);
    }

    private static List<String> plus(List<String> lines, String line) {
        return Stream.concat(lines.stream(), Stream.of(line)).toList();
    }
}
