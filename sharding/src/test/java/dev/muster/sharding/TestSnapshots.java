package dev.muster.sharding;

import dev.muster.entityapi.codec.Cbor;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.dispatch.Futures;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializers;
import scala.concurrent.Future;

/**
 * An in-memory snapshot store that serializes snapshots and keeps their metadata, which Pekko's file-based store drops.
 */
public final class TestSnapshots extends SnapshotStore {
    /** The snapshots by persistence id and sequence number. */
    private static final Map<String, NavigableMap<Long, Row>> ROWS = new ConcurrentHashMap<>();

    /** The persistence id and sequence number of every snapshot that was ever saved. */
    static final List<String> SAVED = new CopyOnWriteArrayList<>();

    /** The next load for each of these ids finds no snapshot; later loads behave normally. */
    static final Set<String> LATE = ConcurrentHashMap.newKeySet();

    /** Every load for these ids fails. */
    static final Set<String> UNLOADABLE = ConcurrentHashMap.newKeySet();

    private final Serialization serialization =
            SerializationExtension.get(context().system());

    private record Row(SnapshotMetadata metadata, int serializer, String manifest, Cbor bytes) {}

    /** Returns the sequence numbers of the snapshots of a persistence id. */
    static Set<Long> of(String id) {
        return Set.copyOf(rows(id).keySet());
    }

    /**
     * Removes the schema marker from the snapshots of a persistence id, as if a release without markers had written
     * them.
     */
    static void unmark(String id) {
        rows(id).replaceAll((number, row) -> new Row(
                new SnapshotMetadata(id, number, row.metadata().timestamp()),
                row.serializer(),
                row.manifest(),
                row.bytes()));
    }

    /** Simulates the loss of all snapshots of a persistence id. */
    static void forget(String id) {
        rows(id).clear();
    }

    @Override
    public Future<Optional<SelectedSnapshot>> doLoadAsync(String id, SnapshotSelectionCriteria criteria) {
        if (UNLOADABLE.contains(id)) {
            return Futures.failed(new IllegalStateException("cannot load " + id));
        }
        Map.Entry<Long, Row> newest = LATE.remove(id) ? null : rows(id).floorEntry(criteria.maxSequenceNr());
        return Futures.successful(
                Optional.ofNullable(newest).map(Map.Entry::getValue).map(this::selected));
    }

    @Override
    public Future<Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
        var serializer = serialization.findSerializerFor(snapshot);
        Cbor bytes = new Cbor(serialization.serialize(snapshot).get());
        Row row = new Row(metadata, serializer.identifier(), Serializers.manifestFor(serializer, snapshot), bytes);
        rows(metadata.persistenceId()).put(metadata.sequenceNr(), row);
        SAVED.add(metadata.persistenceId() + " " + metadata.sequenceNr());
        return Futures.successful(null);
    }

    @Override
    public Future<Void> doDeleteAsync(SnapshotMetadata metadata) {
        rows(metadata.persistenceId()).remove(metadata.sequenceNr());
        return Futures.successful(null);
    }

    @Override
    public Future<Void> doDeleteAsync(String id, SnapshotSelectionCriteria criteria) {
        rows(id).headMap(criteria.maxSequenceNr(), true).clear();
        return Futures.successful(null);
    }

    private SelectedSnapshot selected(Row row) {
        Object snapshot = serialization
                .deserialize(row.bytes().bytes(), row.serializer(), row.manifest())
                .get();
        return SelectedSnapshot.create(row.metadata(), snapshot);
    }

    private static NavigableMap<Long, Row> rows(String id) {
        return ROWS.computeIfAbsent(id, unknown -> new ConcurrentSkipListMap<>());
    }
}
