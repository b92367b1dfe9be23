package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.upgrade.FolderContent.Action;
import dev.muster.runtime.upgrade.FolderContent.Handle;
import dev.muster.runtime.upgrade.FolderContent.Place;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Erasures that have stopped at each of their stored steps. Added by bd94942b2. */
final class PendingErasureContent implements StoreContent {
    static final String KEPT_LANTERN = "kept-lantern";
    static final String ERASED_LANTERN = "erased-lantern";

    final Set<String> litLanterns = ConcurrentHashMap.newKeySet();

    private final FolderContent folders;
    private final StoreDatabase database;

    PendingErasureContent(FolderContent folders, StoreDatabase database) {
        this.folders = folders;
        this.database = database;
    }

    /** A remembered entity. */
    static final class Lantern extends DurableEntity<Lantern, Boolean> {
        record Light() implements Request<Lantern, Void> {}

        record Erase() implements Request<Lantern, Void> {}

        private final Set<String> lit;

        Lantern(Set<String> lit) {
            super(false);
            this.lit = lit;
            on(Light.class, light -> save(true).thenDone());
            on(Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected void onActivate() {
            if (state()) {
                lit.add(id());
            }
        }
    }

    @Override
    public void register(Node.Builder builder) {
        builder.entity(
                Lantern.class,
                () -> new Lantern(litLanterns),
                EntitySettings.defaults().withRemember(Remember.ENTITIES));
    }

    @Override
    public void write(Node node) {
        List<Handle> senders = new ArrayList<>();
        for (Place place : Place.values()) {
            Handle byMessage = block(folders.find(node, place, "waiting"));
            byMessage.sender().send(Action.COUNT_AND_ERASE);
            byMessage.awaitStoredWithoutEvents("muster-waiting ", "muster-asks ");

            Handle overtaken = folders.find(node, place, "overtaken");
            writeOvertaken(overtaken);
            Handle unacknowledged = folders.find(node, place, "unacknowledged");
            writeUnacknowledged(unacknowledged);
            senders.addAll(List.of(byMessage.sender(), overtaken.sender(), unacknowledged.sender()));
        }
        for (Place place : List.of(Place.JOURNAL, Place.STATE)) {
            Handle byReminder = block(folders.find(node, place, "reminded"));
            byReminder.run(Action.REMIND);
            byReminder.awaitStored("muster-waiting ", "muster-asks ");

            Handle confirmed = folders.find(node, place, "confirmed");
            confirmed.note("before");
            confirmed.sender().send(Action.ERASE_AT_GATE);
            confirmed.sender().awaitStored("muster-erasing ");
        }
        assertThat(senders)
                .as("the messages are unanswered")
                .allMatch(sender -> sender.lines().isEmpty());
        writeMarkedLantern(node);
    }

    private static Handle block(Handle entity) {
        entity.note("before");
        entity.run(Action.BLOCK);
        return entity;
    }

    /** The gate keeps the entity from refusing the erasure. */
    private void writeOvertaken(Handle entity) {
        block(entity).sender().send(Action.ERASE_AT_GATE);
        await().atMost(PATIENCE)
                .until(() -> Stream.concat(database.events().stream(), database.states().stream())
                        .filter(entry -> entry.persistenceId().endsWith("|" + entity.id))
                        .anyMatch(entry -> entry.payload().contains("muster-waiting ")));
        entity.note("after");
        entity.awaitStored("muster-waiting ", " true");
    }

    /** The entity has been erased and written again, but the gate keeps the sender from storing the reply. */
    private static void writeUnacknowledged(Handle entity) {
        entity.note("before");
        entity.sender().send(Action.ERASE);
        entity.awaitLines();
        entity.note("after");
        entity.sender().awaitStored("muster-erasing ");
    }

    /** The event that takes an id off the list has an empty list of added ids, and a list with that id. */
    @SuppressWarnings("FutureReturnValueIgnored") // The erasure cannot finish.
    private void writeMarkedLantern(Node node) {
        ask(node, Lantern.class, KEPT_LANTERN, new Lantern.Light());
        ask(node, Lantern.class, ERASED_LANTERN, new Lantern.Light());
        database.refuseEventsContaining("\0\1" + (char) ERASED_LANTERN.length() + ERASED_LANTERN);

        node.entity(Lantern.class, ERASED_LANTERN).ask(new Lantern.Erase(), PATIENCE);

        await().atMost(PATIENCE)
                .until(() -> StoreDatabase.payloadsOf("Lantern|" + ERASED_LANTERN, database.states())
                        .isEmpty());
    }

    /** A mark is an empty id in the list of removed ids. */
    @Override
    public void cleanUp() {
        database.allowAllContents();
        assertThat(listEventsOfErasedLantern()).anyMatch(event -> event.contains(ERASED_LANTERN + "\1\0"));
    }

    /** Returns the events of the list of remembered entities that contain the erased id. */
    List<String> listEventsOfErasedLantern() {
        return database.events().stream()
                .map(StoreDatabase.Entry::payload)
                .filter(payload -> payload.contains(ERASED_LANTERN))
                .toList();
    }
}
