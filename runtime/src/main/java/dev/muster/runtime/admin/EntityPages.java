package dev.muster.runtime.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.runtime.Node;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.runtime.web.WebRequest;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.bridge.StoredType;
import dev.muster.sharding.bridge.StoredTypes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.persistence.PersistentRepr;
import org.jspecify.annotations.Nullable;

/** What entities have stored, read from the store by this node: no entity is woken, and no other member is needed. Calls block. */
final class EntityPages {
    private static final int EVENTS = 10;
    private static final int MOST_EVENTS = 1000;

    /** An answer has events up to so many stored bytes, and one more. */
    private static final int MOST_BYTES = 4 << 20;

    /** How far back the last events are looked for among what an entity stores beside them. */
    private static final int FURTHEST_BACK = 100_000;

    private static final int SINCE_SECONDS = 300;
    private static final int LONGEST_SINCE_SECONDS = 999_999_999;

    /** Recoveries need the store, too. */
    private static final int MOST_READS = 4;

    /** Longer than one who follows events on Cassandra waits for the next second. */
    private static final Duration TURN = Duration.ofMillis(1500);

    private final Node node;
    private final List<EntityType<?>> types;
    private final Semaphore reads = new Semaphore(MOST_READS, true);

    /**
     * @param event the name of its type; null where the events up to this number are deleted
     * @param value null as {@code event} is
     */
    record Event(
            String id,
            long sequenceNr,
            String storedAt,
            @Nullable String event,
            @Nullable JsonNode value) {}

    /** @param fault why there is no state, or what it lacks */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record EventSourced(
            String type,
            String id,
            long sequenceNr,
            @Nullable JsonNode state,
            @Nullable String fault,
            List<Event> events) {}

    record Durable(String type, String id, long revision, String storedAt, JsonNode state) {}

    /**
     * @param next the offset to go on from
     * @param more whether the log had not been read to its end
     */
    record Events(List<Event> events, String next, boolean more) {}

    EntityPages(Node node, List<EntityType<?>> types) {
        this.node = node;
        this.types = types;
    }

    Record entity(WebRequest request) {
        String name = Parameters.type(request, types).name();
        String id = Parameters.required(request, "id");
        int count = Parameters.number(request, "events", EVENTS, MOST_EVENTS);
        StoredType type = StoredTypes.of(node.system()).named(name);
        if (!type.isStored()) {
            throw new IllegalArgumentException(name + " stores nothing: its entities have their state in memory only");
        }
        Optional<? extends Record> found =
                read(store -> type.isEventSourced() ? eventSourced(store, name, id, count) : durable(store, name, id));
        return found.orElseThrow(() -> new Refusal(404, "nothing is stored for " + name + " [" + id + "]"));
    }

    private Optional<Durable> durable(StoreReader store, String name, String id) {
        StoredType type = StoredTypes.of(node.system()).named(name);
        return store.state(type.persistenceIdOf(id))
                .map(stored -> new Durable(
                        name,
                        id,
                        stored.revision(),
                        stored.storedAt().toString(),
                        type.state(stored.value()).json()));
    }

    private Optional<EventSourced> eventSourced(StoreReader store, String name, String id, int count) {
        StoredType type = StoredTypes.of(node.system()).named(name);
        String persistenceId = type.persistenceIdOf(id);
        StoredType.Rebuilt rebuilt = type.rebuild(id, store::snapshot, (from, into) -> {
            long highest = store.highest(persistenceId);
            store.replay(persistenceId, from, highest, into);
            return highest;
        });
        if (rebuilt.isEmpty()) {
            return Optional.empty();
        }
        long last = rebuilt.state() == null ? store.highest(persistenceId) : rebuilt.sequenceNr();
        List<Event> events = count == 0 ? List.of() : lastEvents(store, type, id, last, count);
        return Optional.of(new EventSourced(name, id, last, rebuilt.state(), rebuilt.fault(), events));
    }

    private List<Event> lastEvents(StoreReader store, StoredType type, String id, long last, int count) {
        long back = 2L * count;
        while (true) {
            LastEvents found = new LastEvents(type, id, count);
            store.replay(type.persistenceIdOf(id), Math.max(1, last - back + 1), last, found::add);
            if (found.isFull || back >= Math.min(last, FURTHEST_BACK)) {
                return List.copyOf(found.events);
            }
            back = Math.min(8 * back, FURTHEST_BACK);
        }
    }

    /** Keeps the last of the events that it is given. */
    private static final class LastEvents {
        private final StoredType type;
        private final String id;
        private final int count;
        private final Deque<Event> events = new ArrayDeque<>();
        private final Deque<Integer> sizes = new ArrayDeque<>();
        private long bytes;
        private boolean isFull;

        LastEvents(StoredType type, String id, int count) {
            this.type = type;
            this.id = id;
            this.count = count;
        }

        void add(PersistentRepr stored) {
            type.event(stored.payload()).ifPresent(value -> {
                String storedAt = Instant.ofEpochMilli(stored.timestamp()).toString();
                events.addLast(new Event(id, stored.sequenceNr(), storedAt, value.name(), value.json()));
                sizes.addLast(value.bytes());
                bytes += value.bytes();
                isFull |= events.size() >= count || bytes > MOST_BYTES;
                while (events.size() > count || bytes - sizes.getFirst() > MOST_BYTES) {
                    events.removeFirst();
                    bytes -= sizes.removeFirst();
                }
            });
        }
    }

    Events events(WebRequest request) {
        String name = Parameters.type(request, types).name();
        StoredType type = StoredTypes.of(node.system()).named(name);
        if (!type.isEventSourced()) {
            throw new IllegalArgumentException(name + " stores no events");
        }
        Instant since =
                Instant.now().minusSeconds(Parameters.number(request, "seconds", SINCE_SECONDS, LONGEST_SINCE_SECONDS));
        Optional<EventOffset> after = request.query("after").map(EventOffset::new);
        return shown(type, read(store -> store.events(name, after.orElseGet(() -> store.offsetAt(since)))));
    }

    private static Events shown(StoredType type, StoreReader.Page page) {
        List<Event> events = new ArrayList<>();
        long bytes = 0;
        for (EntityEvent<Object> stored : page.events()) {
            StoredType.Value value =
                    stored.isGap() ? null : type.event(stored.event()).orElse(null);
            String storedAt = stored.storedAt().toString();
            if (value != null) {
                events.add(new Event(stored.entityId(), stored.sequenceNr(), storedAt, value.name(), value.json()));
                bytes += value.bytes();
            } else if (stored.isGap()) {
                events.add(new Event(stored.entityId(), stored.sequenceNr(), storedAt, null, null));
            }
            if (bytes > MOST_BYTES) {
                return new Events(events, stored.offset().text(), true);
            }
        }
        return new Events(events, page.next().text(), page.hasMore());
    }

    private <T> T read(Function<StoreReader, T> task) {
        if (!hasTurn()) {
            throw new Refusal(503, "this node reads the store for " + MOST_READS + " requests already; try again");
        }
        try (StoreReader store = reader()) {
            return task.apply(store);
        } catch (IllegalStateException failed) {
            throw new Refusal(503, String.valueOf(failed.getMessage()));
        } finally {
            reads.release();
        }
    }

    private boolean hasTurn() {
        try {
            return reads.tryAcquire(TURN.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private StoreReader reader() {
        return StoreReaders.open(node.system(), node.settings());
    }
}
