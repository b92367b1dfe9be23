package dev.muster.persistence.postgresql;

import dev.muster.membership.store.Journal.Contents;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.SerializedEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;
import org.jspecify.annotations.Nullable;

/** The events of one persistence id in PostgreSQL. Each write checks the fence in the statement that stores it. */
final class PostgresqlEntityJournal implements EntityJournal {
    private final StoreContext context;
    private final String persistenceId;

    /** Null until the entity's row is known. Written only while holding this object's lock. */
    private volatile @Nullable JournalFence fence;

    PostgresqlEntityJournal(StoreContext context, String persistenceId) {
        this.context = context;
        this.persistenceId = persistenceId;
    }

    @Override
    public CompletableFuture<Long> acquireFence(long fromSequenceNr) {
        return acquireFenceAndLookForSnapshots(persistenceId).thenApply(Contents::highestSequenceNr);
    }

    @Override
    public CompletableFuture<Contents> acquireFenceAndLookForSnapshots(String otherSnapshotId) {
        return StoreContext.failIfInvalid(() -> context.database()
                        .fences()
                        .submit(
                                AcquireJournalFences.INSTANCE,
                                AcquireJournalFences.Claim.of(persistenceId, otherSnapshotId)))
                .thenApply(acquired -> {
                    adopt(acquired.fence());
                    return new Contents(acquired.fence().lastNr(), acquired.hasSnapshots());
                });
    }

    @Override
    public CompletableFuture<?> replay(
            long fromSequenceNr, long toSequenceNr, long maxEvents, Consumer<PersistentRepr> consumer) {
        return new EventReplay(context, persistenceId, true, consumer).run(fromSequenceNr, toSequenceNr, maxEvents);
    }

    @Override
    public CompletableFuture<?> append(List<SerializedEvent> events) {
        return heldFence().thenCompose(held -> {
            List<AppendEvents.Entry> entries = new ArrayList<>(events.size());
            for (SerializedEvent event : events) {
                entries.add(AppendEvents.Entry.of(event));
            }
            AppendEvents.Write write = new AppendEvents.Write(persistenceId, held, entries);
            if (events.get(0).sequenceNr() <= held.lastNr()) {
                throw AppendEvents.outOfOrder(persistenceId, events.get(0).sequenceNr(), held.lastNr());
            }
            return context.database()
                    .writes()
                    .submit(AppendEvents.INSTANCE, write)
                    .thenRun(() -> {
                        adopt(held.withLastNr(write.lastSequenceNr()));
                        context.log().onEventsCommitted(entityType());
                    });
        });
    }

    @Override
    public CompletableFuture<?> deleteTo(long sequenceNr) {
        // An open bound would let a request that arrives late delete events that were stored after it.
        return heldFence().thenCompose(held -> delete(held, sequenceNr == Long.MAX_VALUE ? held.lastNr() : sequenceNr));
    }

    private CompletableFuture<Boolean> delete(JournalFence held, long toSequenceNr) {
        boolean isErasure = toSequenceNr > held.lastNr() && JournalGenerations.isGenerationEnd(toSequenceNr);
        PostgresqlErasures erasures = new PostgresqlErasures(context);
        return context.database()
                .cleanup()
                .submit(DeleteEvents.INSTANCE, new DeleteEvents.Deletion(persistenceId, held, toSequenceNr, false))
                .thenCompose(first -> {
                    adopt(held.withLastNr(toSequenceNr));
                    context.log().onEventsDeleted(first.removedRows());
                    if (isErasure) {
                        context.log().onEventsCommitted(entityType());
                    }
                    CompletableFuture<?> snapshots = isErasure && !first.coversSnapshots()
                            ? erasures.removeSnapshots(persistenceId, toSequenceNr)
                            : CompletableFuture.completedFuture(true);
                    return snapshots.thenCompose(removed -> first.isLast()
                            ? CompletableFuture.completedFuture(true)
                            : erasures.removeMarkedEntries(persistenceId, held.key()));
                });
    }

    private String entityType() {
        return persistenceId.substring(0, Math.max(0, persistenceId.indexOf('|')));
    }

    private CompletableFuture<JournalFence> heldFence() {
        JournalFence held = fence;
        return held != null
                ? CompletableFuture.completedFuture(held)
                : context.database()
                        .fences()
                        .run(session -> AcquireJournalFences.openWithoutFence(session, persistenceId))
                        .thenApply(stored -> {
                            if (stored.epoch() > 0) {
                                throw new FencedException(persistenceId, 0, stored.epoch());
                            }
                            return adopt(stored);
                        });
    }

    /**
     * Keeps the fence with the highest epoch, because results can arrive out of order. Returns the one that it keeps.
     */
    private synchronized JournalFence adopt(JournalFence reported) {
        JournalFence held = fence;
        JournalFence kept = held == null || reported.epoch() > held.epoch()
                ? reported
                : reported.owner() == held.owner() ? held.withLastNr(reported.lastNr()) : held;
        fence = kept;
        return kept;
    }
}
