package dev.muster.sharding.testkit.simulation;

import dev.muster.sharding.cluster.routing.EnvelopeSerializer;
import dev.muster.sharding.core.storage.PatchedState;
import dev.muster.sharding.core.storage.StoredDeliveryState;
import java.io.NotSerializableException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.jspecify.annotations.Nullable;

/**
 * Everything that a {@link SimulatedStore} holds under one persistence id. The rules are those of Muster's real stores.
 * Values go through the production serializer. Not thread safe.
 */
public final class StoredData {
    private final EnvelopeSerializer serializer;
    private final NavigableMap<Long, JournalEntry> journal = new TreeMap<>();
    private final NavigableMap<Long, SelectedSnapshot> snapshots = new TreeMap<>();
    /** The journal's payloads since the last erasure, including those that were deleted after a snapshot. */
    private final List<Object> history = new ArrayList<>();

    private @Nullable JournalEntry lastDeletedEvent;
    private long highestSequenceNr;
    private @Nullable Object state;
    private long revision;
    private long changeCount;
    private long bytesWritten;
    private @Nullable StoredData patchLog;

    /**
     * An entry of the journal.
     *
     * @param ordinal its position among all entries in the store, in the order of their commits, starting at 1
     */
    public record JournalEntry(long ordinal, long sequenceNr, Instant storedAt, Object payload) {}

    StoredData(EnvelopeSerializer serializer) {
        this.serializer = serializer;
    }

    /** Appends an entry, unless another writer has come in between. */
    public void append(JournalEntry entry) {
        if (entry.sequenceNr() != highestSequenceNr + 1) {
            throw new IllegalStateException(
                    "sequence number " + entry.sequenceNr() + " does not follow " + highestSequenceNr);
        }
        Object payload = roundTrip(entry.payload());
        highestSequenceNr++;
        journal.put(highestSequenceNr, new JournalEntry(entry.ordinal(), highestSequenceNr, entry.storedAt(), payload));
        history.add(payload);
        changeCount++;
    }

    /** Deletes journal entries. A number above the highest one erases the entity, and new entries continue from it. */
    void deleteJournalTo(long sequenceNr) {
        for (JournalEntry entry : journal.headMap(sequenceNr, true).values()) {
            if (!(entry.payload() instanceof StoredDeliveryState)) {
                lastDeletedEvent = entry;
            }
        }
        journal.headMap(sequenceNr, true).clear();
        if (sequenceNr > highestSequenceNr && sequenceNr != Long.MAX_VALUE) {
            highestSequenceNr = sequenceNr;
            history.clear();
        }
        changeCount++;
    }

    public void saveSnapshot(SnapshotMetadata metadata, Object snapshot) {
        snapshots.put(metadata.sequenceNr(), SelectedSnapshot.create(metadata, roundTrip(snapshot)));
    }

    void deleteSnapshots(SnapshotSelectionCriteria criteria) {
        snapshots.headMap(criteria.maxSequenceNr(), true).clear();
    }

    /** Replaces the durable state, or erases it if {@code value} is null, unless another writer has come in between. */
    public void writeState(long newRevision, @Nullable Object value) {
        if (newRevision != revision + 1) {
            throw new IllegalStateException("revision " + newRevision + " does not follow " + revision);
        }
        state = value == null ? null : roundTrip(value);
        revision = newRevision;
        changeCount++;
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
    public NavigableMap<Long, JournalEntry> journal() {
        return Collections.unmodifiableNavigableMap(journal);
    }

    public Optional<SelectedSnapshot> latestSnapshot(long maxSequenceNr) {
        return Optional.ofNullable(snapshots.floorEntry(maxSequenceNr)).map(Map.Entry::getValue);
    }

    /** Returns the entry in whose place the event log reports a gap. */
    Optional<JournalEntry> lastDeletedEvent() {
        return Optional.ofNullable(lastDeletedEvent);
    }

    public long highestSequenceNr() {
        return highestSequenceNr;
    }

    /** Returns the committed durable state, which includes the patches that follow its record. */
    public Optional<Object> state() {
        StoredData log = patchLog;
        return log == null ? stateRecord() : PatchedState.read(this::stateRecord, log::replay);
    }

    /** Returns the record in the durable state store, which may be only a checkpoint. */
    public Optional<Object> stateRecord() {
        return Optional.ofNullable(state);
    }

    void setPatchLog(StoredData log) {
        patchLog = log;
    }

    private long replay(long fromSequenceNr, Consumer<PersistentRepr> consumer) {
        journal.tailMap(fromSequenceNr, true)
                .forEach((number, entry) -> consumer.accept(
                        PersistentRepr.apply(entry.payload(), number, "", "", false, ActorRef.noSender(), "")));
        return highestSequenceNr;
    }

    /** Returns the serialized size of all journal entries, snapshots and states that were ever written. */
    long bytesWritten() {
        return bytesWritten;
    }

    /** Returns a number that grows with each write to {@link #state}, whether to the record or to its patch log. */
    public long revision() {
        return revision + (patchLog == null ? 0 : patchLog.highestSequenceNr);
    }

    long recordRevision() {
        return revision;
    }

    List<Object> history() {
        return history;
    }

    /** Returns a number that grows with each change to the journal or the durable state, including a patch. */
    public long changeCount() {
        return changeCount + (patchLog == null ? 0 : patchLog.changeCount);
    }
}
