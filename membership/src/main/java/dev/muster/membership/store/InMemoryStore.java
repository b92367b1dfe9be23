package dev.muster.membership.store;

import dev.muster.membership.marker.GuardedBy;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Store} on the heap, with the fences and the rules of the real ones, whose contract tests it passes. Each
 * operation has completed when it returns. Values are kept as they are passed, without serialization. Thread safe.
 */
public final class InMemoryStore implements Store {
    /** Must equal {@code JournalGenerations.SPAN} in the persistence module. */
    private static final long GENERATION_SPAN = 1 << 20;

    private final InstantSource clock;
    private final Conflicts conflicts;

    @GuardedBy("this")
    private final Map<String, Data> byId = new HashMap<>();

    private long lastOrdinal;
    private boolean checksFences = true;

    /** Creates the failures of conflicting writes. The types that the real stores throw belong to their module. */
    public interface Conflicts {
        RuntimeException fenced(String persistenceId, long heldEpoch, long storedEpoch);

        RuntimeException wrongRevision(String persistenceId, long revision, long storedRevision);
    }

    /**
     * A committed entry.
     *
     * @param ordinal its position among all entries in the store, in the order of their commits, starting at 1
     */
    public record Row(long ordinal, Instant storedAt, JournalEntry entry) {
        public long sequenceNr() {
            return entry.sequenceNr();
        }

        public Object payload() {
            return entry.payload();
        }
    }

    /** A live view of everything under one id. It may be read only while no other thread uses the store. */
    public static final class Data {
        private final NavigableMap<Long, Row> rows = new TreeMap<>();
        private final NavigableMap<Long, Snapshot> snapshots = new TreeMap<>();
        private long journalEpoch;
        private long highestSequenceNr;
        private long deletedTo;
        /** Snapshots below this number belong to an erased generation. Set in both slots of an entity. */
        private long erasedTo;

        private long stateEpoch;
        private long revision;
        private @Nullable Object state;

        private Data() {}

        /** Returns the entries that have not been deleted, by sequence number. */
        public NavigableMap<Long, Row> rows() {
            return Collections.unmodifiableNavigableMap(rows);
        }

        public long highestSequenceNr() {
            return highestSequenceNr;
        }

        public Optional<Snapshot> newestSnapshot(SnapshotRange range) {
            return snapshots.descendingMap().values().stream()
                    .filter(range::contains)
                    .findFirst();
        }

        public Optional<Object> state() {
            return Optional.ofNullable(state);
        }

        public long revision() {
            return revision;
        }
    }

    public InMemoryStore(InstantSource clock, Conflicts conflicts) {
        this.clock = clock;
        this.conflicts = conflicts;
    }

    public synchronized Data dataOf(String id) {
        return byId.computeIfAbsent(id, absent -> new Data());
    }

    /** Removes all data. */
    public synchronized void clear() {
        byId.clear();
    }

    /** Accepts the writes of former owners from now on, so that a test can show that a checker notices the damage. */
    public synchronized void disableFenceChecks() {
        checksFences = false;
    }

    @Override
    public Journal openJournal(String persistenceId) {
        return new Handle(persistenceId);
    }

    @Override
    public CompletableFuture<Optional<Snapshot>> loadSnapshot(String snapshotId, SnapshotRange range) {
        return query(snapshotId, data -> data.newestSnapshot(range));
    }

    @Override
    public CompletableFuture<?> saveSnapshot(Snapshot snapshot) {
        return update(snapshot.id(), data -> {
            if (snapshot.sequenceNr() >= data.erasedTo) {
                data.snapshots.put(snapshot.sequenceNr(), snapshot);
            }
        });
    }

    @Override
    public CompletableFuture<?> deleteSnapshots(String snapshotId, SnapshotRange range) {
        return update(snapshotId, data -> data.snapshots.values().removeIf(range::contains));
    }

    @Override
    public boolean erasesSnapshots() {
        return true;
    }

    @Override
    public CompletableFuture<AcquiredState> acquireState(String persistenceId) {
        return query(
                persistenceId,
                data -> new AcquiredState(new StateFence(++data.stateEpoch, 0, data.revision), data.state()));
    }

    @Override
    public CompletableFuture<?> writeState(
            String persistenceId, StateFence held, long revision, @Nullable Object state) {
        return update(persistenceId, data -> {
            checkFence(persistenceId, held.epoch(), data.stateEpoch);
            if (revision != data.revision + 1) {
                throw conflicts.wrongRevision(persistenceId, revision, data.revision);
            }
            data.state = state;
            data.revision = revision;
        });
    }

    @Override
    public CompletableFuture<Long> readStateRevision(String persistenceId) {
        return query(persistenceId, Data::revision);
    }

    private void eraseSnapshots(String snapshotId, long endSequenceNr) {
        Data data = dataOf(snapshotId);
        data.erasedTo = endSequenceNr;
        data.snapshots.headMap(endSequenceNr).clear();
    }

    private void checkFence(String persistenceId, long heldEpoch, long storedEpoch) {
        if (checksFences && heldEpoch != storedEpoch) {
            throw conflicts.fenced(persistenceId, heldEpoch, storedEpoch);
        }
    }

    private CompletableFuture<?> update(String id, Consumer<Data> change) {
        return query(id, data -> {
            change.accept(data);
            return true;
        });
    }

    private synchronized <T> CompletableFuture<T> query(String id, Function<Data, T> operation) {
        try {
            return CompletableFuture.completedFuture(operation.apply(dataOf(id)));
        } catch (RuntimeException failure) {
            return CompletableFuture.failedFuture(failure);
        }
    }

    private final class Handle implements Journal {
        private final String persistenceId;
        /** Guarded by the store's lock. */
        private long heldEpoch;

        Handle(String persistenceId) {
            this.persistenceId = persistenceId;
        }

        @Override
        public CompletableFuture<Long> acquireFence(long fromSequenceNr) {
            return query(persistenceId, this::acquire);
        }

        @Override
        public CompletableFuture<Optional<Contents>> beginRecovery(String otherSnapshotId) {
            return query(
                    persistenceId,
                    data -> Optional.of(new Contents(
                            acquire(data),
                            !data.snapshots.isEmpty()
                                    || !dataOf(otherSnapshotId).snapshots.isEmpty())));
        }

        @Override
        public CompletableFuture<?> replay(
                long fromSequenceNr, long toSequenceNr, long maxEntries, Consumer<JournalEntry> consumer) {
            return update(persistenceId, data -> {
                if (data.deletedTo >= Math.max(1, fromSequenceNr)
                        && data.snapshots.ceilingKey(data.deletedTo) != null) {
                    throw new DeletedEntriesException(persistenceId, fromSequenceNr, data.deletedTo);
                }
                data.rows.tailMap(fromSequenceNr, true).values().stream()
                        .takeWhile(row -> row.sequenceNr() <= toSequenceNr)
                        .limit(maxEntries)
                        .forEach(row -> consumer.accept(row.entry()));
            });
        }

        @Override
        public CompletableFuture<?> append(List<JournalEntry> entries) {
            return update(persistenceId, data -> {
                checkFence(persistenceId, heldEpoch, data.journalEpoch);
                long highest = data.highestSequenceNr;
                for (JournalEntry entry : entries) {
                    if (entry.sequenceNr() <= highest) {
                        throw new IllegalStateException("The sequence number of an entry of [" + persistenceId
                                + "] must exceed " + highest + ", was " + entry.sequenceNr());
                    }
                    highest = entry.sequenceNr();
                }
                entries.forEach(
                        entry -> data.rows.put(entry.sequenceNr(), new Row(++lastOrdinal, clock.instant(), entry)));
                data.highestSequenceNr = highest;
            });
        }

        @Override
        public CompletableFuture<?> deleteTo(long sequenceNr) {
            return update(persistenceId, data -> {
                checkFence(persistenceId, heldEpoch, data.journalEpoch);
                if (sequenceNr > data.highestSequenceNr && sequenceNr % GENERATION_SPAN == 0) {
                    eraseSnapshots(persistenceId, sequenceNr);
                    eraseSnapshots(persistenceId.replaceFirst("\\|", "#2|"), sequenceNr);
                }
                data.rows.headMap(sequenceNr, true).clear();
                if (sequenceNr != Long.MAX_VALUE) {
                    data.highestSequenceNr = Math.max(data.highestSequenceNr, sequenceNr);
                }
                data.deletedTo = Math.max(data.deletedTo, Math.min(sequenceNr, data.highestSequenceNr));
            });
        }

        @Override
        public void close() {}

        private long acquire(Data data) {
            heldEpoch = ++data.journalEpoch;
            return data.highestSequenceNr;
        }
    }
}
