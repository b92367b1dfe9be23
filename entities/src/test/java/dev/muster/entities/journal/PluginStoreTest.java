package dev.muster.entities.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.store.RejectedWriteException;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.dispatch.Futures;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.journal.inmem.InmemJournal;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.runtime.BoxedUnit;
import scala.util.Failure;
import scala.util.Try;

@Tag("real-time")
class PluginStoreTest {
    private static final ActorSystem SYSTEM = ActorSystem.create(
            "plain",
            ConfigFactory.parseString(
                            """
                    pekko.actor.provider = local
                    pekko.persistence.journal.plugin = pekko.persistence.journal.inmem
                    pekko.persistence.journal.inmem.class = "%s"
                    pekko.persistence.snapshot-store.plugin = prefix-deleting
                    prefix-deleting.class = "%s"
                    """.formatted(SingleEventJournal.class.getName(), PrefixDeletingSnapshots.class.getName()))
                    .withFallback(ConfigFactory.defaultReference()));

    /** Rejects an atomic write of several events, as Pekko's plugin contract allows. */
    public static final class SingleEventJournal extends InmemJournal {
        public SingleEventJournal(Config config) {
            super(config);
        }

        @Override
        public Future<Seq<Try<BoxedUnit>>> asyncWriteMessages(Seq<AtomicWrite> writes) {
            if (writes.head().size() == 1) {
                return super.asyncWriteMessages(writes);
            }
            Try<BoxedUnit> rejection = new Failure<>(new UnsupportedOperationException("persistAll"));
            return Futures.successful(
                    CollectionConverters.asScala(List.of(rejection)).toList());
        }
    }

    /** Ignores the lower bound of a deleted range, as pekko-persistence-jdbc does. */
    public static final class PrefixDeletingSnapshots extends SnapshotStore {
        private final NavigableMap<Long, SelectedSnapshot> snapshots = new TreeMap<>();

        @Override
        public Future<Optional<SelectedSnapshot>> doLoadAsync(String id, SnapshotSelectionCriteria criteria) {
            return Futures.successful(Optional.ofNullable(snapshots.floorEntry(criteria.maxSequenceNr()))
                    .map(Map.Entry::getValue));
        }

        @Override
        public Future<Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
            snapshots.put(metadata.sequenceNr(), SelectedSnapshot.create(metadata, snapshot));
            return Futures.successful(null);
        }

        @Override
        public Future<Void> doDeleteAsync(SnapshotMetadata metadata) {
            snapshots.remove(metadata.sequenceNr());
            return Futures.successful(null);
        }

        @Override
        public Future<Void> doDeleteAsync(String id, SnapshotSelectionCriteria criteria) {
            snapshots.headMap(criteria.maxSequenceNr(), true).clear();
            return Futures.successful(null);
        }
    }

    @Test
    void deleting_one_snapshot_keeps_the_earlier_ones() {
        SystemStore store = SystemStore.of(SYSTEM);
        store.saveSnapshot(new Snapshot("blobs", 1, 0, "first", null)).join();
        store.saveSnapshot(new Snapshot("blobs", 2, 0, "second", null)).join();

        store.deleteSnapshots("blobs", new SnapshotRange(2, 2, 0, Long.MAX_VALUE))
                .join();

        assertThat(store.loadSnapshot("blobs").join()).map(Snapshot::state).hasValue("first");
    }

    @AfterAll
    static void stop() {
        TestKit.shutdownActorSystem(SYSTEM);
    }

    @Test
    void independent_entries_are_stored_by_a_journal_without_atomic_writes() {
        SystemStore.of(SYSTEM)
                .openJournal("list")
                .appendEach(1, List.of("a", "b", "c"))
                .join();

        List<Object> stored = new ArrayList<>();
        SystemStore.of(SYSTEM)
                .store()
                .openJournal("list")
                .acquireFenceAndReplay(1, Long.MAX_VALUE, entry -> stored.add(entry.payload()))
                .join();

        assertThat(stored).containsExactly("a", "b", "c");
    }

    @Test
    void an_atomic_write_is_not_split_for_such_a_journal() {
        JournalSession journal = SystemStore.of(SYSTEM).openJournal("entity");

        assertThatThrownBy(journal.append(1, List.of("a", "b"))::join).hasCauseInstanceOf(RejectedWriteException.class);
    }
}
