package dev.muster.sharding.testkit.simulation;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.pekko.PluginValues;
import dev.muster.entities.storage.ErasureEntries;
import dev.muster.entities.storage.PatchedState;
import dev.muster.entities.storage.StoredDeliveryState;
import dev.muster.entities.storage.StoredTombstone;
import dev.muster.membership.store.InMemoryStore;
import dev.muster.membership.store.InMemoryStore.Row;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.membership.store.StateFence;
import dev.muster.sharding.cluster.routing.EnvelopeSerializer;
import java.io.NotSerializableException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link SimulatedStore} holds under one persistence id, and the history of it that checkers need. Values go
 * through the production serializer on their way in. Not thread safe.
 */
public final class StoredData {
    private static final String ERASURE_LOG_PREFIX = "$erasures|";

    private final InMemoryStore memory;
    private final String persistenceId;
    private final InMemoryStore.Data data;
    private final EnvelopeSerializer serializer;
    /** The journal's payloads since the last erasure, including those that were deleted after a snapshot. */
    private final List<Object> history = new ArrayList<>();

    private @Nullable Row lastDeletedEvent;
    private long changeCount;
    private long bytesWritten;
    private @Nullable StoredData patchLog;
    private @Nullable StoredData tombstoneJournal;

    StoredData(InMemoryStore memory, String persistenceId, EnvelopeSerializer serializer) {
        this.memory = memory;
        this.persistenceId = persistenceId;
        this.data = memory.dataOf(persistenceId);
        this.serializer = serializer;
    }

    /** Appends an entry as a new owner would. */
    public void append(Object payload) {
        Journal writer = memory.openJournal(persistenceId);
        long sequenceNr = writer.acquireFence(1).join() + 1;
        append(writer, List.of(new JournalEntry(sequenceNr, payload, 0, ""))).join();
    }

    CompletableFuture<?> append(Journal writer, List<JournalEntry> entries) {
        List<JournalEntry> copies = entries.stream()
                .map(entry -> entry.withPayload(roundTrip(entry.payload())))
                .toList();
        return writer.append(copies).thenRun(() -> {
            for (JournalEntry entry : copies) {
                if (ErasureEntries.isErasure(entry.payload())) {
                    history.clear();
                }
                history.add(entry.payload());
            }
            changeCount += copies.size();
        });
    }

    /** Deletes journal entries, and returns whether that has erased the entity. */
    CompletableFuture<Boolean> deleteJournalTo(Journal writer, long sequenceNr) {
        boolean isErasure = sequenceNr > highestSequenceNr() && sequenceNr != Long.MAX_VALUE;
        Optional<Row> lastEvent = journal().headMap(sequenceNr, true).descendingMap().values().stream()
                .filter(row -> !(row.payload() instanceof StoredDeliveryState))
                .findFirst();
        return writer.deleteTo(sequenceNr).thenApply(deleted -> {
            lastEvent.ifPresent(row -> lastDeletedEvent = row);
            if (isErasure) {
                history.clear();
                recordErasure(sequenceNr);
            }
            changeCount++;
            return isErasure;
        });
    }

    /** Appends to a journal of its own, so that the erasure gets a position in the order of all commits. */
    private void recordErasure(long endSequenceNr) {
        Journal log = memory.openJournal(ERASURE_LOG_PREFIX + persistenceId);
        log.acquireFence(1).join();
        log.append(List.of(new JournalEntry(endSequenceNr, "erasure", 0, ""))).join();
    }

    /** Returns the erasures of the journal, by the sequence numbers at which the generations ended. */
    NavigableMap<Long, Row> erasures() {
        return memory.dataOf(ERASURE_LOG_PREFIX + persistenceId).rows();
    }

    public CompletableFuture<?> saveSnapshot(Snapshot snapshot) {
        return memory.saveSnapshot(
                snapshot.state() instanceof byte[] ? snapshot : snapshot.withState(roundTrip(snapshot.state())));
    }

    /** Replaces the durable state as a new owner would. */
    public void writeState(Object value) {
        StateFence fence = memory.acquireState(persistenceId).join().fence();
        writeState(fence, fence.revision() + 1, value).join();
    }

    /** Replaces the durable state, or erases it if {@code value} is null. */
    CompletableFuture<?> writeState(StateFence held, long revision, @Nullable Object value) {
        return memory.writeState(persistenceId, held, revision, value == null ? null : roundTrip(value))
                .thenRun(() -> changeCount++);
    }

    private Object roundTrip(Object value) {
        try {
            byte[] bytes = serializer.toBinary(value);
            bytesWritten += bytes.length;
            return serializer.fromBinary(bytes, serializer.manifest(value));
        } catch (NotSerializableException unreadable) {
            throw new AssertionError(
                    "a stored " + value.getClass().getSimpleName() + " cannot be read back", unreadable);
        }
    }

    /** Returns the entries that have not been deleted, by sequence number. */
    public NavigableMap<Long, Row> journal() {
        return data.rows();
    }

    public Optional<SelectedSnapshot> latestSnapshot(long maxSequenceNr) {
        return data.newestSnapshot(SnapshotRange.upTo(maxSequenceNr)).map(PluginValues::toSelected);
    }

    /** Returns the entry in whose place the event log reports a gap. */
    Optional<Row> lastDeletedEvent() {
        return Optional.ofNullable(lastDeletedEvent);
    }

    public long highestSequenceNr() {
        return data.highestSequenceNr();
    }

    /** Returns the committed durable state, which includes the patches that follow its record. */
    public Optional<Object> state() {
        StoredData log = patchLog;
        return log == null ? stateRecord() : PatchedState.read(this::stateRecord, log::replay);
    }

    /** Returns the record in the durable state store, which may be only a checkpoint. A tombstone counts as none. */
    public Optional<Object> stateRecord() {
        return data.state().filter(value -> !(value instanceof StoredTombstone));
    }

    /** Returns the tombstone of an erased entity, unless it is still in the journal with the erased events. */
    public Optional<DeliveryRecord> tombstone() {
        if (data.state().orElse(null) instanceof StoredTombstone stored) {
            return Optional.of(stored.remains());
        }
        return Optional.ofNullable(tombstoneJournal)
                .map(copies -> copies.journal().lastEntry())
                .map(last -> ((StoredDeliveryState) last.getValue().payload()).part());
    }

    void setTombstoneJournal(StoredData journal) {
        tombstoneJournal = journal;
    }

    void setPatchLog(StoredData log) {
        patchLog = log;
    }

    long replay(long fromSequenceNr, Consumer<PersistentRepr> consumer) {
        journal()
                .tailMap(fromSequenceNr, true)
                .values()
                .forEach(row -> consumer.accept(PluginValues.toEvent(persistenceId, row.entry())));
        return highestSequenceNr();
    }

    /** Returns the serialized size of all journal entries, snapshots and states that were ever written. */
    long recordRevision() {
        return data.revision();
    }

    long bytesWritten() {
        return bytesWritten;
    }

    /** Returns a number that grows with each write to {@link #state}, whether to the record or to its patch log. */
    public long revision() {
        return data.revision() + (patchLog == null ? 0 : patchLog.highestSequenceNr());
    }

    List<Object> history() {
        return history;
    }

    /** Returns a number that grows with each change to the journal or the durable state, including a patch. */
    public long changeCount() {
        return changeCount + (patchLog == null ? 0 : patchLog.changeCount);
    }
}
