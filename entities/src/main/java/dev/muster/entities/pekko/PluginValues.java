package dev.muster.entities.pekko;

import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.membership.store.Store;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import scala.Option;

/** Converts between the values of Pekko Persistence and those of a {@link Store}. Payloads are not copied. */
public final class PluginValues {
    private PluginValues() {}

    public static JournalEntry toEntry(PersistentRepr event) {
        return new JournalEntry(
                event.sequenceNr(),
                event.payload(),
                event.timestamp(),
                event.writerUuid(),
                event.manifest(),
                event.metadata().getOrElse(() -> null));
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

    public static SelectedSnapshot toSelected(Snapshot snapshot) {
        return SelectedSnapshot.create(
                new SnapshotMetadata(
                        snapshot.id(),
                        snapshot.sequenceNr(),
                        snapshot.timestampMillis(),
                        Option.apply(snapshot.metadata())),
                snapshot.state());
    }

    public static Snapshot toSnapshot(SnapshotMetadata metadata, long timestampMillis, Object state) {
        return new Snapshot(
                metadata.persistenceId(),
                metadata.sequenceNr(),
                timestampMillis,
                state,
                metadata.metadata().getOrElse(() -> null));
    }

    static SnapshotSelectionCriteria toCriteria(SnapshotRange range) {
        return new SnapshotSelectionCriteria(
                range.maxSequenceNr(), range.maxMillis(), range.minSequenceNr(), range.minMillis());
    }
}
