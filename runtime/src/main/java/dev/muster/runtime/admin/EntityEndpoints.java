package dev.muster.runtime.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.runtime.web.WebRequest;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.bridge.StoredEntityInspector;
import dev.muster.sharding.bridge.StoredEntityInspectors;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.jspecify.annotations.Nullable;

/**
 * Implements the admin routes that show the stored ids, states and events of entities. They read the store directly,
 * so they activate no entity and need no other member. Calls block.
 */
final class EntityEndpoints {
    private static final int DEFAULT_EVENT_COUNT = 10;
    private static final int MAX_EVENT_COUNT = 1000;

    /** Limits the total stored size of the events in a response, which may exceed it by one event. */
    private static final int MAX_RESPONSE_BYTES = 4 << 20;

    /**
     * How many journal entries are searched backward for an entity's last events. The journal also holds entries that
     * are not events, such as stored replies.
     */
    private static final int MAX_LOOKBACK = 100_000;

    private static final int DEFAULT_SINCE_SECONDS = 300;
    private static final int MAX_SINCE_SECONDS = 999_999_999;

    private final ActorSystem<?> system;
    private final List<EntityType<?>> types;
    private final AdminStoreReads reads;

    /**
     * One stored event, or a gap that deleted events have left.
     *
     * @param event the name of the event's type; null if the events up to this sequence number were deleted
     * @param value the event as JSON; null if {@code event} is null
     */
    record EventRow(
            String id,
            long sequenceNr,
            String storedAt,
            @Nullable String event,
            @Nullable JsonNode value) {}

    /**
     * The state and last events of an event-sourced entity.
     *
     * @param fault why the state could not be rebuilt, or why it is incomplete
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record EventSourcedView(
            String type,
            String id,
            long sequenceNr,
            @Nullable JsonNode state,
            @Nullable String fault,
            List<EventRow> events) {}

    record DurableStateView(String type, String id, long revision, String storedAt, JsonNode state) {}

    /**
     * One page of the events of an entity type.
     *
     * @param next the offset at which the next page starts
     * @param more whether the log has further events
     */
    record EventPage(List<EventRow> events, String next, boolean more) {}

    /**
     * One page of the ids of an entity type.
     *
     * @param next the cursor at which the next page starts; null after the last page
     */
    record IdPage(String type, List<String> ids, @Nullable String next) {}

    EntityEndpoints(ActorSystem<?> system, List<EntityType<?>> types, AdminStoreReads reads) {
        this.system = system;
        this.reads = reads;
        this.types = types;
    }

    Record inspectEntity(WebRequest request) {
        String name = QueryParameters.requireEntityType(request, types).name();
        String id = QueryParameters.requireString(request, "id");
        int count = QueryParameters.intOrDefault(request, "events", DEFAULT_EVENT_COUNT, MAX_EVENT_COUNT);
        StoredEntityInspector type = StoredEntityInspectors.of(system).forType(name);
        type.requirePersistent();
        Optional<? extends Record> found = reads.withReader(store -> type.isEventSourced()
                ? readEventSourcedState(store, name, id, count)
                : readDurableState(store, name, id));
        return found.orElseThrow(
                () -> new AdminRequestException(404, "nothing is stored for " + name + " [" + id + "]"));
    }

    private Optional<DurableStateView> readDurableState(StoreReader store, String name, String id) {
        StoredEntityInspector type = StoredEntityInspectors.of(system).forType(name);
        return StoreReaders.readCurrentState(store, type.persistenceIdOf(id))
                .map(stored -> new DurableStateView(
                        name,
                        id,
                        stored.revision(),
                        stored.storedAt().toString(),
                        type.inspectState(stored.value()).json()));
    }

    private Optional<EventSourcedView> readEventSourcedState(StoreReader store, String name, String id, int count) {
        StoredEntityInspector type = StoredEntityInspectors.of(system).forType(name);
        String persistenceId = type.persistenceIdOf(id);
        StoredEntityInspector.RebuiltState rebuiltState = type.rebuildState(
                id, store::readNewestSnapshot, (from, into) -> store.replayToEnd(persistenceId, from, into));
        if (rebuiltState.isEmpty()) {
            return Optional.empty();
        }
        long lastSequenceNr =
                rebuiltState.state() == null ? store.readHighestSequenceNr(persistenceId) : rebuiltState.sequenceNr();
        List<EventRow> events = count == 0 ? List.of() : readLastEvents(store, type, id, lastSequenceNr, count);
        return Optional.of(
                new EventSourcedView(name, id, lastSequenceNr, rebuiltState.state(), rebuiltState.fault(), events));
    }

    private List<EventRow> readLastEvents(
            StoreReader store, StoredEntityInspector type, String id, long lastSequenceNr, int count) {
        long lookback = 2L * count;
        while (true) {
            RecentEventBuffer found = new RecentEventBuffer(type, id, count);
            store.replay(
                    type.persistenceIdOf(id), Math.max(1, lastSequenceNr - lookback + 1), lastSequenceNr, found::add);
            if (found.isFull || lookback >= Math.min(lastSequenceNr, MAX_LOOKBACK)) {
                return List.copyOf(found.events);
            }
            lookback = Math.min(8 * lookback, MAX_LOOKBACK);
        }
    }

    /** Retains the most recent events that are added, up to a count and a total size. */
    private static final class RecentEventBuffer {
        private final StoredEntityInspector type;
        private final String id;
        private final int count;
        private final Deque<EventRow> events = new ArrayDeque<>();
        private final Deque<Integer> sizes = new ArrayDeque<>();
        private long bytes;
        private boolean isFull;

        RecentEventBuffer(StoredEntityInspector type, String id, int count) {
            this.type = type;
            this.id = id;
            this.count = count;
        }

        void add(PersistentRepr stored) {
            type.inspectEvent(stored.payload()).ifPresent(jsonValue -> {
                String storedAt = Instant.ofEpochMilli(stored.timestamp()).toString();
                events.addLast(new EventRow(id, stored.sequenceNr(), storedAt, jsonValue.name(), jsonValue.json()));
                sizes.addLast(jsonValue.bytes());
                bytes += jsonValue.bytes();
                isFull |= events.size() >= count || bytes > MAX_RESPONSE_BYTES;
                while (events.size() > count || bytes - sizes.getFirst() > MAX_RESPONSE_BYTES) {
                    events.removeFirst();
                    bytes -= sizes.removeFirst();
                }
            });
        }
    }

    IdPage listIds(WebRequest request) {
        String name = QueryParameters.requireEntityType(request, types).name();
        StoreReader.IdSource source =
                StoreReaders.idSourceOf(StoredEntityInspectors.of(system).forType(name));
        int limit = QueryParameters.intOrDefault(
                request, "limit", StoreReader.MAX_IDS_PER_PAGE, 1, StoreReader.MAX_IDS_PER_PAGE);
        StoreReader.IdPage page = reads.withReader(store -> store.listIds(name, source, request.query("after"), limit));
        return new IdPage(name, page.ids(), page.next().orElse(null));
    }

    EventPage listEvents(WebRequest request) {
        String name = QueryParameters.requireEntityType(request, types).name();
        StoredEntityInspector type = StoredEntityInspectors.of(system).forType(name);
        if (!type.isEventSourced()) {
            throw new IllegalArgumentException(name + " stores no events");
        }
        Instant since = Instant.now()
                .minusSeconds(
                        QueryParameters.intOrDefault(request, "seconds", DEFAULT_SINCE_SECONDS, MAX_SINCE_SECONDS));
        Optional<EventOffset> after = request.query("after").map(EventOffset::new);
        return toEventPage(
                type, reads.withReader(store -> store.readEvents(name, after.orElseGet(() -> store.offsetAt(since)))));
    }

    private static EventPage toEventPage(StoredEntityInspector type, StoreReader.EventPage eventPage) {
        List<EventRow> events = new ArrayList<>();
        long bytes = 0;
        for (EntityEvent<Object> stored : eventPage.events()) {
            StoredEntityInspector.JsonValue jsonValue =
                    stored.isGap() ? null : type.inspectEvent(stored.event()).orElse(null);
            String storedAt = stored.storedAt().toString();
            if (jsonValue != null) {
                events.add(new EventRow(
                        stored.entityId(), stored.sequenceNr(), storedAt, jsonValue.name(), jsonValue.json()));
                bytes += jsonValue.bytes();
            } else if (stored.isGap()) {
                events.add(new EventRow(stored.entityId(), stored.sequenceNr(), storedAt, null, null));
            }
            if (bytes > MAX_RESPONSE_BYTES) {
                return new EventPage(events, stored.offset().text(), true);
            }
        }
        return new EventPage(events, eventPage.next().text(), eventPage.hasMore());
    }
}
