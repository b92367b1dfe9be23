package dev.muster.runtime.generator;

import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.storage.ErasureEntries;
import dev.muster.entities.storage.StoredDeliveryState;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.StoredState;
import dev.muster.entities.storage.TypeStorage;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.store.InMemoryStore;
import dev.muster.runtime.generator.Action.Outcome;
import dev.muster.runtime.generator.Interpreter.Ledger;
import dev.muster.runtime.generator.Interpreter.Mark;
import dev.muster.sharding.testkit.simulation.StoredData;
import dev.muster.workflows.saga.WorkflowState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads what each step has committed from the simulated store, and reports it to the models. */
final class StoreWatcher {
    private static final long GENERATION_SPACING = 1 << 20;

    private final Model model;
    private final WorkflowModel workflows;
    private final List<Watched> entities = new ArrayList<>();
    private final Map<String, Cursor> flows = new LinkedHashMap<>();

    /** The data of one persistence id, and the sequence number or revision up to which it has been read. */
    private static final class Cursor {
        final StoredData data;
        long position;

        /** The tombstone that was last seen in the entity's record or in its own journal. */
        @Nullable
        DeliveryRecord tombstone;

        /** Whether the journal has an erasure whose events are still there. */
        boolean hasErasedEvents;

        Cursor(StoredData data) {
            this.data = data;
        }

        /** Moves to the end, and returns whether anything was written. */
        boolean advance() {
            long previous = position;
            position = Math.max(data.highestSequenceNr(), data.revision());
            return position != previous;
        }
    }

    private record Watched(EntityModel entity, Cursor cursor) {}

    StoreWatcher(Model model, WorkflowModel workflows) {
        this.model = model;
        this.workflows = workflows;
    }

    void poll() {
        while (entities.size() < model.entityCount()) {
            EntityModel entity = model.entities().get(entities.size());
            entities.add(new Watched(entity, cursorOf(entity.address.type(), entity.address.id())));
        }
        for (Watched watched : entities) {
            long previous = watched.cursor().position;
            if (!watched.cursor().advance()) {
                continue;
            }
            if (watched.entity().address.isEventSourced()) {
                readJournal(watched.entity(), watched.cursor(), previous);
            } else {
                readState(watched.entity(), watched.cursor());
            }
        }
        for (String id : workflows.ids()) {
            Cursor cursor = flows.computeIfAbsent(id, any -> cursorOf(Flow.class, id));
            if (cursor.advance()) {
                readWorkflow(id, cursor.data);
            }
        }
    }

    private void readJournal(EntityModel entity, Cursor cursor, long previous) {
        StoredData data = cursor.data;
        if (data.highestSequenceNr() / GENERATION_SPACING > previous / GENERATION_SPACING) {
            if (!cursor.hasErasedEvents) {
                model.onErased(entity);
            }
            entity.erasedAtNr = data.highestSequenceNr();
            cursor.hasErasedEvents = false;
            cursor.tombstone = null;
            return;
        }
        if (data.journal().lastEntry().getValue().payload() instanceof StoredDeliveryState last
                && ErasureEntries.isErasure(last)) {
            cursor.hasErasedEvents = true;
            readTombstone(entity, cursor, last.part());
            return;
        }
        cursor.tombstone = null;
        // The marks of each committed attempt. The attempts of a group take effect in the order in which they ran.
        Map<Integer, List<Integer>> committed = new TreeMap<>();
        for (InMemoryStore.Row entry : data.journal().tailMap(previous, false).values()) {
            for (StoredEvent stored : ErasureEntries.eventsIn(entry.payload())) {
                Mark mark = (Mark)
                        protocolOf(Journaled.class).decodeEvent(stored.event()).valueEvenIfPartial();
                if (!entity.marks.contains(mark.attempt())) { // A withheld event is appended a second time.
                    committed
                            .computeIfAbsent(mark.attempt(), any -> new ArrayList<>())
                            .add(mark.attempt());
                }
                if (entry.payload() instanceof StoredEvent) {
                    entity.events.put(entry.sequenceNr(), mark.attempt());
                }
            }
            if (entry.payload() instanceof StoredDeliveryState stored) {
                for (DeliveryEntry part : stored.part().entries()) {
                    readDeliveryEntry(part, cause -> committed.putIfAbsent(cause.number, new ArrayList<>()));
                }
            }
        }
        committed.forEach((number, marks) -> {
            Attempt attempt = model.attempt(number);
            model.countIf(marks.isEmpty() && !attempt.isCommitted, RarePath.WRITE_WITHOUT_EVENTS);
            model.onCommit(attempt);
            entity.marks.addAll(marks);
        });
        model.countIf(data.latestSnapshot(Long.MAX_VALUE).isPresent(), RarePath.SNAPSHOT_STORED);
        model.countIf(data.journal().firstKey() % GENERATION_SPACING > 1, RarePath.OLD_EVENTS_DELETED);
    }

    /** Recognizes a write without events by the inputs that it stores. */
    private void readDeliveryEntry(DeliveryEntry entry, Consumer<Attempt> onCommit) {
        Object request = null;

        if (entry instanceof DeliveryEntry.Reminder reminder) {
            request = protocolOf(Journaled.class).decodeRequest(reminder.request());
        } else if (entry instanceof DeliveryEntry.OutgoingMessage message) {
            for (Class<?> type : List.of(Journaled.class, Stateful.class)) {
                if (protocolOf(type).name().equals(message.to().type())) {
                    request = protocolOf(type).decodeRequest(message.message());
                }
            }
        }
        model.countIf(entry instanceof DeliveryEntry.SenderEvicted, RarePath.INBOX_EVICTION);
        if (request instanceof Interpreter.InputRequest stored) {
            Attempt cause = Objects.requireNonNull(model.input(stored.input()).cause);
            onCommit.accept(cause);
            if (entry instanceof DeliveryEntry.OutgoingMessage message) {
                model.entity(cause.input.target).sentByNumber.put(message.number(), model.input(stored.input()));
            }
        }
    }

    /** Tells an erasure from the upkeep of an earlier tombstone, which only removes entries. */
    private void readTombstone(EntityModel entity, Cursor cursor, @Nullable DeliveryRecord tombstone) {
        DeliveryRecord earlier = cursor.tombstone;
        cursor.tombstone = tombstone;
        List<DeliveryEntry> entries = tombstone == null ? List.of() : tombstone.entries();
        Attempt last = entity.lastAttempt;
        boolean mayErase = last != null
                && last.outcome == Outcome.ERASE
                && !last.isCommitted
                && !last.isDoomed()
                && !entity.lastActivation.isAfter(last.time);
        if (earlier == null
                || (mayErase
                        && (!addsToTombstone(last.input)
                                || entries.stream().anyMatch(entry -> isNewRecord(entry, earlier))))) {
            model.onErased(entity);
            model.countIf(
                    entries.stream().anyMatch(DeliveryEntry.OutgoingMessage.class::isInstance),
                    RarePath.ERASURE_LEFT_MESSAGES);
        } else {
            model.countIf(tombstone == null, RarePath.TOMBSTONE_REMOVED);
        }
    }

    private static boolean addsToTombstone(Input input) {
        return input.channel.storesReply() && (input.cause == null || !input.cause.input.target.equals(input.target));
    }

    private static boolean isNewRecord(DeliveryEntry entry, DeliveryRecord earlier) {
        return (entry instanceof DeliveryEntry.HandledMessage || entry instanceof DeliveryEntry.RepliesArchived)
                && !earlier.entries().contains(entry);
    }

    private void readState(EntityModel entity, Cursor cursor) {
        if (!(cursor.data.state().orElse(null) instanceof StoredState stored)) {
            readTombstone(entity, cursor, cursor.data.tombstone().orElse(null));
            return;
        }
        cursor.tombstone = null;
        List<Integer> marks =
                ((Ledger) protocolOf(Stateful.class).decodeState(stored.state()).valueEvenIfPartial()).attempts();
        while (marks.size() > entity.marks.size()) {
            int next = marks.get(entity.marks.size());
            model.onCommit(model.attempt(next));
            entity.marks.add(next);
        }
        model.require(marks.equals(entity.marks), "A write must extend the stored state", entity.address, marks);
        if (model.has(Feature.MESSAGE_OPERATOR) || model.has(Feature.DEFERRED_REPLIES)) {
            stored.deliveryState().entries().stream()
                    .filter(DeliveryEntry.OutgoingMessage.class::isInstance)
                    .forEach(entry -> readDeliveryEntry(entry, model::onCommit));
        }
    }

    private void readWorkflow(String id, StoredData data) {
        if (data.state().orElse(null) instanceof StoredState stored) {
            workflows.onStored(id, (WorkflowState<?>)
                    protocolOf(Flow.class).decodeState(stored.state()).valueEvenIfPartial());
        } else {
            workflows.onErased(id);
        }
    }

    /** Checks that no snapshot from before an erasure is left. */
    void requireNoErasedSnapshot(EntityModel entity) {
        Address address = entity.address;
        long end = entity.erasedAtNr;
        String typeName = protocolOf(address.type()).name();
        for (String slot : List.of(typeName, typeName + "#2")) {
            StoredData data = model.cluster().store().dataOf(TypeStorage.persistenceIdOf(slot, address.id()));
            model.require(data.latestSnapshot(end).isEmpty(), "An erasure must delete all snapshots", address);
        }
    }

    /** Checks that the journal still has as many events as the retention promises. */
    void requireKeptEvents(EntityModel entity, long keptEvents) {
        if (entity.address.isEventSourced()) {
            long stored = cursorOf(Journaled.class, entity.address.id()).data.journal().values().stream()
                    .filter(entry -> entry.payload() instanceof StoredEvent)
                    .count();
            model.require(
                    stored >= Math.min(keptEvents, entity.marks.size()),
                    "Retained events must not be deleted",
                    entity.address,
                    stored);
        }
    }

    private Cursor cursorOf(Class<?> type, String id) {
        return new Cursor(model.cluster()
                .store()
                .dataOf(TypeStorage.persistenceIdOf(protocolOf(type).name(), id)));
    }

    private TypeProtocol protocolOf(Class<?> type) {
        return model.cluster().testNode().typeContextOf(type).protocol();
    }
}
