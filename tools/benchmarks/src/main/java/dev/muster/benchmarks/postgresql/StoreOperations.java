package dev.muster.benchmarks.postgresql;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.store.StateFence;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.postgresql.PostgresqlStore;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.SerializedEvent;
import dev.muster.persistence.store.SerializedValue;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;

/** The operations of the PostgreSQL store that {@link PageAccessBenchmark} measures. Not thread safe. */
final class StoreOperations implements AutoCloseable {
    /** The id of the entity and of the state that get all writes beside the old snapshot. */
    static final String HOT = "Filled|hot";

    private static final String TYPE = "Filled";
    private static final String TEMPLATE = "Template|1";
    private static final long GENERATION_END = 1 << 20;

    private final ActorSystem system;
    private final DatabaseStore store;
    private final Serialization serialization;
    private final Map<String, EntityJournal> journals = new HashMap<>();
    private final Map<String, Long> sequenceNrs = new HashMap<>();
    private final Map<String, StateFence> stateFences = new HashMap<>();
    private final Map<String, Long> revisions = new HashMap<>();
    private byte[] payload = new byte[1];
    private EventOffset offset = EventOffset.START;

    /** Creates the schema, and stores a small event, snapshot and state that the tables can be filled with. */
    StoreOperations(String url) {
        system = ActorSystem.create(
                "bench",
                ConfigFactory.parseMap(Map.of(
                                "muster.persistence.postgresql.url", url,
                                "muster.persistence.postgresql.require-durable-commits", "off",
                                "muster.persistence.postgresql.timeout", "60s",
                                "pekko.loglevel", "OFF"))
                        .withFallback(ConfigFactory.load()));
        store = PostgresqlStore.of(system);
        serialization = SerializationExtension.get(system);
        useOnce(TEMPLATE);
        payload = new byte[WriteSubject.PAYLOAD_BYTES];
    }

    /** Runs the operations on the nearly empty tables, so that the server caches plans for those. */
    void makePlans() {
        List<String> ids = List.of(HOT, "Filled|a", "Filled|b", "Filled|c", "Filled|d", "Filled|e", "Filled|f");
        ids.forEach(this::useOnce);
        for (String id : ids.subList(1, ids.size())) {
            awaitAll(ids, each -> append(each, 2));
            awaitAll(ids, this::writeState);
            append(id, 2).join();
            deleteTo(id, 1);
            readLog();
        }
        ids.subList(1, ids.size()).forEach(this::erase);
    }

    private void useOnce(String id) {
        fenceJournal(id);
        fenceState(id);
        append(id, 1).join();
        writeState(id).join();
        saveSnapshot(id);
        replay(id);
        loadSnapshot(id);
        loadState(id);
    }

    void fenceJournal(String id) {
        EntityJournal journal = store.journalOf(id);
        journals.put(id, journal);
        sequenceNrs.put(id, journal.acquireFence(1).join());
    }

    void fenceState(String id) {
        StateFence fence = store.states().acquireFence(id).join().fence();
        stateFences.put(id, fence);
        revisions.put(id, fence.revision());
    }

    CompletableFuture<?> append(String id, int count) {
        List<SerializedEvent> events = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            long sequenceNr = sequenceNrs.merge(id, 1L, Long::sum);
            events.add(SerializedEvent.serialize(
                    PersistentRepr.apply(payload, sequenceNr, id, "", false, ActorRef.noSender(), "writer"),
                    serialization));
        }
        return journal(id).append(events);
    }

    CompletableFuture<?> writeState(String id) {
        return store.states()
                .write(id, Objects.requireNonNull(stateFences.get(id)), revisions.merge(id, 1L, Long::sum), value());
    }

    void writeToHotEntityAndState() {
        CompletableFuture.allOf(append(HOT, 1), writeState(HOT)).join();
    }

    void awaitAll(List<String> ids, Function<String, CompletableFuture<?>> write) {
        ids.stream().map(write).toList().forEach(CompletableFuture::join);
    }

    void saveSnapshot(String id) {
        SnapshotMetadata metadata = new SnapshotMetadata(id, sequenceNrs.getOrDefault(id, 0L), 1);
        store.snapshots().save(metadata, value(), SerializedValue.ABSENT).join();
    }

    void replay(String id) {
        journal(id)
                .replay(1, sequenceNrs.getOrDefault(id, 0L), Long.MAX_VALUE, event -> {})
                .join();
    }

    void loadSnapshot(String id) {
        store.snapshots().loadNewest(id, SnapshotSelectionCriteria.latest()).join();
    }

    void loadState(String id) {
        store.states().readRevision(id).join();
    }

    void deleteTo(String id, long sequenceNr) {
        journal(id).deleteTo(sequenceNr).join();
    }

    void erase(String id) {
        deleteTo(id, GENERATION_END);
    }

    /** Polls, and reads what follows the previous read. */
    void readLog() {
        try (StoreReader reader = store.openReader()) {
            offset = reader.readEvents(TYPE, offset).next();
        }
    }

    void skipToEndOfLog() {
        try (StoreReader reader = store.openReader()) {
            offset = reader.offsetAt(Instant.now().plusSeconds(60));
        }
    }

    private EntityJournal journal(String id) {
        return Objects.requireNonNull(journals.get(id), id);
    }

    private SerializedValue value() {
        return SerializedValue.serialize(serialization, payload);
    }

    @Override
    public void close() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }
}
