package dev.muster.entities.journal;

import dev.muster.entities.pekko.PluginValues;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.store.RejectedWriteException;
import dev.muster.membership.store.SnapshotRange;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.slf4j.Logger;

/**
 * One writer's access to a journal and its snapshots. A recovery loads the snapshots and then calls {@link #replay}
 * once, or {@link #read} for each page. One of the two acquires the journal fence, which locks out the previous owner.
 * The recovery counts toward the limit on concurrent recoveries until its replay has ended or the session is closed.
 *
 * <p>Nothing blocks, and every future completes in bounded time, on any thread.
 */
public final class JournalSession {
    private static final Logger LOG = OneLineLogger.of(JournalSession.class);
    private static final long NOT_FENCED = -1;
    private static final CompletableFuture<Boolean> DONE = CompletableFuture.completedFuture(true);

    /**
     * Pekko's replay filter takes a writer id that reappears after another one for a second writer, so every recovery
     * needs a new one. A counter is cheaper than a random UUID.
     */
    private static final String WRITER_PREFIX =
            Long.toHexString(UUID.randomUUID().getLeastSignificantBits()) + "-";

    private static final AtomicLong WRITER_COUNT = new AtomicLong();

    private final SystemStore system;
    private final String persistenceId;
    private final Journal journal;
    private final boolean isBookkeeping;
    private final long writer = WRITER_COUNT.incrementAndGet();

    /** The highest sequence number when the fence was acquired. */
    private volatile long fencedAtNr = NOT_FENCED;
    /** Replaced by the shared {@link #DONE} when it completes, which saves heap for each active entity. */
    private volatile CompletableFuture<Boolean> recoveryEnded = new CompletableFuture<>();

    @GuardedBy("this")
    private boolean isClosed;

    JournalSession(SystemStore system, String persistenceId, boolean isBookkeeping) {
        this.isBookkeeping = isBookkeeping;
        this.system = system;
        this.persistenceId = persistenceId;
        this.journal = system.store().openJournal(persistenceId);
    }

    /** Returns the newest snapshot under the persistence id, if there is one. */
    public CompletableFuture<Optional<SelectedSnapshot>> loadSnapshot() {
        return beginRecovery(persistenceId, () -> load(persistenceId), Optional.empty());
    }

    /**
     * Returns the newest snapshot under each ID that has one, in this order. The first is the persistence ID. If the
     * first has a snapshot and loading the second fails, an {@link UnloadableSnapshot} takes the place of the second.
     */
    public CompletableFuture<List<SelectedSnapshot>> loadSnapshots(String firstId, String secondId) {
        return beginRecovery(
                secondId, () -> UnloadableSnapshot.combine(load(firstId), load(secondId), secondId), List.of());
    }

    /**
     * Passes the entries from a sequence number on to a consumer, in order, and returns the highest number ever used.
     * The consumer may throw {@link CancellationException} to end the replay early. Fails with a
     * {@link NoSuchElementException} if some of the entries were deleted in favor of a snapshot that was not loaded.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The replay carries the outcome.
    public CompletableFuture<Long> replay(long fromSequenceNr, Consumer<JournalEntry> consumer) {
        CompletableFuture<Long> replay = read(fromSequenceNr, Long.MAX_VALUE, consumer);
        replay.whenComplete((highest, failure) -> endRecovery());
        return replay;
    }

    /** Acquires the fence for a writer that needs no recovery, and returns the highest sequence number ever used. */
    public CompletableFuture<Long> acquireFence(long fromSequenceNr) {
        endRecovery();
        return pace(() -> system.limitJournalCall(journal.acquireFence(fromSequenceNr)));
    }

    /** Returns a positive number that identifies this session in its process. */
    public long writer() {
        return writer;
    }

    /** Returns whether an entry exists and was appended by a session of this process. Follows {@link #acquireFence}. */
    public CompletableFuture<Boolean> isWrittenBy(long otherWriter, long sequenceNr) {
        AtomicBoolean isMatch = new AtomicBoolean();
        return system.limitJournalCall(journal.replay(
                        sequenceNr,
                        sequenceNr,
                        1,
                        entry -> isMatch.set(entry.writerId().equals(writerIdOf(otherWriter)))))
                .thenApply(replayed -> isMatch.get());
    }

    private static String writerIdOf(long writer) {
        return WRITER_PREFIX + Long.toHexString(writer);
    }

    /** Returns whether each {@link #read} acquires the fence anew. Valid once the snapshots have been loaded. */
    public boolean acquiresFenceWithEachRead() {
        return fencedAtNr == NOT_FENCED;
    }

    public ReplayMemory replayMemory() {
        return system.replayMemory();
    }

    /**
     * Like {@link #replay}, but stops after a number of entries, and may be repeated. The recovery counts as in
     * progress until {@link #endRecovery} is called.
     */
    public CompletableFuture<Long> read(long fromSequenceNr, long maxEntries, Consumer<JournalEntry> consumer) {
        long highest = fencedAtNr;
        if (highest != NOT_FENCED && fromSequenceNr > highest) {
            endRecovery();
            return CompletableFuture.completedFuture(highest);
        }
        AtomicBoolean hasProgressed = new AtomicBoolean();
        Consumer<JournalEntry> watched = entry -> {
            hasProgressed.lazySet(true);
            consumer.accept(entry);
        };
        return system.limitSilence(
                highest == NOT_FENCED
                        ? journal.acquireFenceAndReplay(fromSequenceNr, maxEntries, watched)
                        : journal.replay(fromSequenceNr, highest, maxEntries, watched)
                                .thenApply(replayed -> highest),
                hasProgressed);
    }

    /**
     * Stores entries atomically under consecutive numbers. At most one such write is in progress. It fails with
     * {@link RejectedWriteException} if nothing was stored and the fence is still held.
     */
    public CompletableFuture<?> append(long firstSequenceNr, List<?> payloads) {
        List<JournalEntry> entries = toEntries(firstSequenceNr, payloads);
        return pace(() -> system.limitJournalCall(journal.append(entries)));
    }

    /** Like {@link #append}, but {@linkplain Journal#appendEach without atomicity}. */
    public CompletableFuture<?> appendEach(long firstSequenceNr, List<?> payloads) {
        List<JournalEntry> entries = toEntries(firstSequenceNr, payloads);
        return pace(() -> system.limitJournalCall(journal.appendEach(entries)));
    }

    /** Bookkeeping goes first, because the writes of a whole shard may be waiting for it. */
    private <T> CompletableFuture<T> pace(Supplier<CompletableFuture<T>> write) {
        return isBookkeeping ? write.get() : system.pace(write, this::isClosed);
    }

    private synchronized boolean isClosed() {
        return isClosed;
    }

    private List<JournalEntry> toEntries(long firstSequenceNr, List<?> payloads) {
        long nowMillis = system.platform().currentTimeMillis();
        String writerId = writerIdOf(writer);
        List<JournalEntry> entries = new ArrayList<>(payloads.size());
        for (Object payload : payloads) {
            entries.add(new JournalEntry(firstSequenceNr + entries.size(), payload, nowMillis, writerId));
        }
        return entries;
    }

    /**
     * Deletes the entries up to a sequence number. Later entries follow that number even if it has not been used yet.
     */
    public CompletableFuture<?> deleteTo(long sequenceNr) {
        return pace(() -> system.limitJournalCall(journal.deleteTo(sequenceNr)));
    }

    /** Saves a snapshot, with the current time as its timestamp. */
    public CompletableFuture<?> saveSnapshot(SnapshotMetadata metadata, Object snapshot) {
        long nowMillis = system.platform().currentTimeMillis();
        CompletableFuture<?> save = system.store().saveSnapshot(PluginValues.toSnapshot(metadata, nowMillis, snapshot));
        system.trackSave(persistenceId, save);
        return system.limitSnapshotCall(save);
    }

    /** Waits for this node's saves of snapshots, including those of earlier sessions and those that have timed out. */
    public CompletableFuture<?> whenSavesEnded() {
        return system.whenSavesEnded(persistenceId);
    }

    public CompletableFuture<?> deleteSnapshots(String snapshotId, long toSequenceNr) {
        return system.deleteSnapshots(snapshotId, SnapshotRange.upTo(toSequenceNr));
    }

    /** Releases the session. Operations that are in progress may still take effect. Idempotent. */
    public void close() {
        synchronized (this) {
            if (isClosed) {
                return;
            }
            isClosed = true;
        }
        journal.close();
        endRecovery();
    }

    /** Loads the snapshots, unless the store finds that there are none when it acquires the fence. */
    private <T> CompletableFuture<T> beginRecovery(
            String otherSnapshotId, Supplier<CompletableFuture<T>> loadSnapshots, T noSnapshots) {
        return system.limiter(isBookkeeping)
                .start(
                        () -> system.limitJournalCall(journal.beginRecovery(otherSnapshotId))
                                .thenCompose(found -> {
                                    found.ifPresent(contents -> fencedAtNr = contents.highestSequenceNr());
                                    if (found.isEmpty() || found.get().mayHaveSnapshots()) {
                                        return loadSnapshots.get();
                                    }
                                    if (fencedAtNr == 0) { // A new entity has nothing more to read.
                                        endRecovery();
                                    }
                                    return CompletableFuture.completedFuture(noSnapshots);
                                }),
                        recoveryEnded);
    }

    private CompletableFuture<Optional<SelectedSnapshot>> load(String snapshotId) {
        return system.loadSnapshot(snapshotId)
                .thenApply(found -> found.map(PluginValues::toSelected))
                .exceptionallyCompose(failure -> {
                    if (!system.isSnapshotOptional()) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    LOG.warn(
                            "Failed to load the snapshot of [{}]; recovering without it, because snapshot-is-optional is on: [{}]",
                            snapshotId,
                            String.valueOf(failure.getCause()));
                    return CompletableFuture.completedFuture(Optional.empty());
                });
    }

    /** Lets the next recovery start. Idempotent. */
    public void endRecovery() {
        recoveryEnded.complete(true);
        recoveryEnded = DONE;
    }
}
