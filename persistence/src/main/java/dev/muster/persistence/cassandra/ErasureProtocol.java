package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.muster.persistence.FencedException;
import dev.muster.persistence.cassandra.ErasureStore.Job;
import dev.muster.persistence.cassandra.index.AsyncClock;
import dev.muster.persistence.cassandra.index.EventIndex;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.store.Erasures.Unfinished;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs erasures as stored jobs. Thread safe.
 *
 * <p>No transaction spans the partitions of an entity, its snapshots and the event index. The owner therefore lists the
 * job and announces the erasure first, and then marks the generation as erased with one fenced write. Everything after
 * that write is a deletion, which any node can repeat. A node that finds a job waits until the marking write has been
 * applied or no longer can be, and deletes nothing in the second case. ADR 13 has the full argument.
 */
final class ErasureProtocol {
    private final ErasureStore store;
    private final ErasureList list;
    private final PartitionStore partitions;
    private final AsyncClock clock;

    ErasureProtocol(ErasureStore store, EventIndex index, PartitionStore partitions, AsyncClock clock) {
        this.store = store;
        this.list = new ErasureList(store, index, clock);
        this.partitions = partitions;
        this.clock = clock;
    }

    /**
     * Deletes a log's events up to a generation's end. If that is an erasure, it also deletes the snapshots, and a
     * failure leaves a job in the list.
     *
     * @param announce adds the attempt to the event index, if the id is indexed
     */
    CompletableFuture<Boolean> deleteToGenerationEnd(
            FencedLog log, long endSequenceNr, Function<ErasureAttempt, CompletableFuture<?>> announce) {
        AtomicReference<@Nullable Job> listed = new AtomicReference<>();
        return log.deleteUpToOrFail(
                        endSequenceNr,
                        attempt ->
                                list.add(attempt).thenAccept(listed::set).thenCompose(added -> announce.apply(attempt)))
                .thenCompose(deleted -> {
                    Job job = listed.get();
                    return job == null ? repeatIfErased(log, endSequenceNr) : deleteSnapshotsAndRemove(job);
                })
                .exceptionallyCompose(failure -> {
                    Job job = listed.get();
                    // The outcome is known without waiting once the fence is lost. If this fails too, the job remains.
                    CompletableFuture<?> finished =
                            job != null && PluginFutures.unwrap(failure) instanceof FencedException
                                    ? finish(job, log)
                                    : completedFuture(true);
                    return finished.handle((done, ignored) -> true).thenCompose(done -> failedFuture(failure));
                });
    }

    CompletableFuture<List<Unfinished>> listUnfinished(int limit) {
        return list.read(limit)
                .thenApply(jobs -> jobs.stream()
                        .map(job -> new Unfinished(
                                job.attempt().persistenceId(),
                                job.attempt().endSequenceNr(),
                                Instant.ofEpochSecond(job.second())))
                        .distinct()
                        .toList());
    }

    /** Finishes or drops the jobs of a listed erasure. Waits up to {@link WriterWait#MAX_WAIT} for their owner. */
    CompletableFuture<?> finish(Unfinished erasure, long eventsPerPartition) {
        FencedLog log = new FencedLog(erasure.persistenceId(), partitions, eventsPerPartition);
        return store.readJobs(erasure.startedAt().getEpochSecond(), erasure.persistenceId(), erasure.endSequenceNr())
                .thenCompose(jobs -> CompletableFuture.allOf(
                        jobs.stream().map(job -> finish(job, log)).toArray(CompletableFuture<?>[]::new)));
    }

    /** Deletes the snapshots of both slots that belong to an erased generation or an earlier one. */
    CompletableFuture<?> deleteSnapshots(String persistenceId, long endSequenceNr) {
        return CompletableFuture.allOf(JournalGenerations.snapshotIdsOf(persistenceId).stream()
                .map(snapshotId -> store.deleteSnapshotsBelow(snapshotId, endSequenceNr))
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Boolean> finish(Job job, FencedLog log) {
        ErasureAttempt attempt = job.attempt();
        return log.erasureMarks()
                .awaitOutcome(attempt, job.second(), clock)
                .thenCompose(isApplied -> isApplied
                        ? log.deleteEventRowsOrFail(attempt.startSequenceNr() + 1, attempt.endSequenceNr())
                                .thenCompose(deleted -> deleteSnapshotsAndRemove(job))
                        : remove(job));
    }

    /** A caller that retries a failed erasure must not succeed while the data is still there. */
    private CompletableFuture<Boolean> repeatIfErased(FencedLog log, long endSequenceNr) {
        return log.findGenerationStart(endSequenceNr - 1)
                .thenCompose(start -> log.findErasure(start + 1)
                        .thenCompose(end -> end.orElse(0) == endSequenceNr
                                ? log.deleteEventRowsOrFail(start + 1, endSequenceNr)
                                        .thenCombine(
                                                deleteSnapshots(log.persistenceId(), endSequenceNr),
                                                (rows, snapshots) -> true)
                                : completedFuture(true)));
    }

    private CompletableFuture<Boolean> deleteSnapshotsAndRemove(Job job) {
        return deleteSnapshots(job.attempt().persistenceId(), job.attempt().endSequenceNr())
                .thenCompose(deleted -> remove(job));
    }

    private CompletableFuture<Boolean> remove(Job job) {
        return store.remove(job).thenApply(removed -> true);
    }
}
