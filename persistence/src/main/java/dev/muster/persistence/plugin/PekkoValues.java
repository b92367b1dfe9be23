package dev.muster.persistence.plugin;

import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.membership.store.Store;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.jspecify.annotations.Nullable;
import scala.Option;

/** Converts between the values of Pekko Persistence and those of a {@link Store}. Payloads are not copied. */
public final class PekkoValues {
    private PekkoValues() {}

    public static JournalEntry toEntry(PersistentRepr event) {
        return new JournalEntry(
                event.sequenceNr(),
                event.payload(),
                event.timestamp(),
                event.writerUuid(),
                event.manifest(),
                orNull(event.metadata()));
    }

    public static PersistentRepr toEvent(String persistenceId, JournalEntry entry) {
        PersistentRepr event = PersistentRepr.apply(
                        entry.payload(),
                        entry.sequenceNr(),
                        persistenceId,
                        entry.adapterManifest(),
                        false,
                        ActorRef.noSender(),
                        entry.writerId())
                .withTimestamp(entry.timestampMillis());
        return entry.metadata() == null ? event : event.withMetadata(entry.metadata());
    }

    public static Snapshot toSnapshot(SnapshotMetadata metadata, Object state) {
        return new Snapshot(
                metadata.persistenceId(),
                metadata.sequenceNr(),
                metadata.timestamp(),
                state,
                orNull(metadata.metadata()));
    }

    public static SnapshotMetadata metadataOf(Snapshot snapshot) {
        return new SnapshotMetadata(
                snapshot.id(), snapshot.sequenceNr(), snapshot.timestampMillis(), Option.apply(snapshot.metadata()));
    }

    public static SnapshotRange toRange(SnapshotSelectionCriteria criteria) {
        return new SnapshotRange(
                criteria.minSequenceNr(), criteria.maxSequenceNr(), criteria.minTimestamp(), criteria.maxTimestamp());
    }

    public static SnapshotSelectionCriteria toCriteria(SnapshotRange range) {
        return new SnapshotSelectionCriteria(
                range.maxSequenceNr(), range.maxMillis(), range.minSequenceNr(), range.minMillis());
    }

    private static @Nullable Object orNull(Option<Object> value) {
        return value.isEmpty() ? null : value.get();
    }
}
