package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.cassandra.PartitionStore.HeadUpdate;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.cassandra.PartitionStore.UpdateResult;
import dev.muster.persistence.plugin.LostWritesException;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.store.BookkeepingEntries;
import dev.muster.persistence.store.SerializedEvent;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The fenced event log of one persistence id, as seen by one journal. Operations run one at a time, in submission
 * order. Thread safe.
 *
 * <p>The events are split into partitions by sequence number. Each partition has a {@link Head} that holds the fence
 * epoch and the highest sequence number. A conditional write compares and replaces the head, and inserts its events in
 * the same transaction. Recovery acquires the fence by incrementing the epoch, which makes the previous owner's next
 * comparison fail.
 *
 * <p>In tables of version 3, a write that simply continues its partition is <i>provisional</i> instead: it leaves the
 * head alone ({@link ProvisionalWriter}), and whoever ends the epoch first finds its last write ({@link Epochs}).
 *
 * <p>The highest stored sequence number alone determines the last partition, and the owner is the journal that holds
 * the epoch in that partition's head. A full partition never changes again, because its head no longer matches what any
 * writer expects. A new owner and the previous writer therefore always compete for the same partition, even one that
 * neither has opened yet. The first to update its head wins, and the other is rejected. ADR 13 has the full argument.
 */
final class FencedLog {
    /**
     * The maximum number of retries of a write. All attempts together must take less than the circuit
     * breaker's call timeout.
     */
    static final int MAX_RETRIES = 2;

    private final String persistenceId;
    private final PartitionStore partitions;
    private final long eventsPerPartition;
    private final Epochs epochs;
    private final Runnable onUnknownOutcome;
    private final Predicate<LostWritesException> reportLoss;
    private final GenerationSearch generations;
    private final long generationSpan;
    private final ErasureMarks erasureMarks;

    @GuardedBy("this")
    private CompletableFuture<?> lastOperation = completedFuture(true);
    /** The cached state of the last partition. It is updated by only one operation at a time. */
    private volatile Tail tail = Tail.NEW;

    /**
     * Null while all writes are conditional. A failed operation ends provisional writes until the next recovery, because
     * its update may still be applied, and only a conditional write rules that out.
     */
    private volatile @Nullable ProvisionalWriter provisionalWriter;

    /** Whether this epoch may have rows that the log has not acknowledged. It must then write nothing more. */
    private volatile boolean needsRecovery;

    /** Creates a log that is used only for reading, and therefore needs no callbacks. */
    FencedLog(String persistenceId, PartitionStore partitions, long eventsPerPartition) {
        this(persistenceId, partitions, eventsPerPartition, Erasure.GENERATION_SPAN, () -> {}, loss -> false);
    }

    /**
     * Creates a log for writing.
     *
     * @param eventsPerPartition the number of sequence numbers after which a new partition starts
     * @param generationSpan erasing an entity advances its sequence number to a multiple of this value
     * @param onUnknownOutcome called before a write with an unknown outcome is retried
     * @param reportLoss reports lost writes, and returns whether the operator has accepted their loss
     */
    FencedLog(
            String persistenceId,
            PartitionStore partitions,
            long eventsPerPartition,
            long generationSpan,
            Runnable onUnknownOutcome,
            Predicate<LostWritesException> reportLoss) {
        this.persistenceId = persistenceId;
        this.partitions = partitions;
        this.eventsPerPartition = eventsPerPartition;
        this.epochs = new Epochs(partitions);
        this.onUnknownOutcome = onUnknownOutcome;
        this.reportLoss = reportLoss;
        this.generations = new GenerationSearch(
                partitionNr -> partitions.readHead(new PartitionKey(persistenceId, partitionNr)),
                eventsPerPartition,
                generationSpan);
        this.generationSpan = generationSpan;
        this.erasureMarks = new ErasureMarks(persistenceId, partitions, eventsPerPartition);
    }

    String persistenceId() {
        return persistenceId;
    }

    ErasureMarks erasureMarks() {
        return erasureMarks;
    }

    /** Returns this journal's cached view of the last partition. */
    Tail cachedLastPartition() {
        return tail;
    }

    /**
     * Acquires the fence, which locks out the current owner.
     *
     * @param fromSequenceNr the first event that the recovery needs; the search for the last partition starts there
     * @return the highest sequence number ever stored
     */
    CompletableFuture<Long> acquireFence(long fromSequenceNr) {
        return runSequentially(() -> findPartition(fromSequenceNr)
                .thenCompose(this::skipPartitionsOfErasedHistory)
                .thenCompose(start -> partitions.ownTakeovers().thenCompose(takeovers -> {
                    provisionalWriter = takeovers
                            .map(counter -> new ProvisionalWriter(partitions, counter, onUnknownOutcome))
                            .orElse(null);
                    return acquireFenceFrom(start.partitionNr(), start.head(), Head.NONE);
                }))
                .thenCompose(this::passLostPartition)
                .thenApply(acquired -> {
                    tail = acquired;
                    needsRecovery = false;
                    return acquired.highestSequenceNr();
                }));
    }

    /**
     * Gives up the fence after the operations in progress, so that the next owner need not take it over, which would
     * cost every entity of this process a read. It is safe to skip this call, or to ignore its failure.
     */
    CompletableFuture<Boolean> release() {
        return runSequentially(() -> {
            if (provisionalWriter == null) {
                return completedFuture(false);
            }
            provisionalWriter = null;
            needsRecovery = true;
            return partitions
                    .markReleased(partitionKey(tail.partitionNr()), tail.head().epoch(), tail.highestSequenceNr())
                    .thenApply(marked -> true);
        });
    }

    /**
     * Stores consecutive events atomically. Completes with true, or fails if the write is rejected or its outcome is
     * unknown.
     */
    CompletableFuture<Boolean> writeOrFail(List<SerializedEvent> events) {
        return writeOrFail(events, epoch -> completedFuture(true));
    }

    /**
     * Stores consecutive events atomically once {@code beforeWrite} has completed. That callback receives the epoch of
     * the write, and no other operation runs between it and the write.
     */
    CompletableFuture<Boolean> writeOrFail(
            List<SerializedEvent> events, LongFunction<CompletableFuture<?>> beforeWrite) {
        return runAsOwner(() -> {
            long first = events.get(0).sequenceNr();
            if (first <= tail.highestSequenceNr()) {
                return failedFuture(new IllegalStateException("The write to [" + persistenceId
                        + "] from sequence number " + first + " was rejected: this journal has already stored "
                        + tail.highestSequenceNr() + ", so two instances of the entity are writing."));
            }
            if (skipsSequenceNumbers(events.get(0))) {
                LostWritesException loss = LostWritesException.ofMissingSequenceNumbers(
                        persistenceId, tail.highestSequenceNr() + 1, first - 1);
                if (!reportLoss.test(loss)) {
                    return failedFuture(loss);
                }
            }
            return beforeWrite.apply(tail.head().epoch()).thenCompose(ready -> appendOrFail(events));
        });
    }

    /**
     * Returns whether an entity's write would leave a gap after the highest stored sequence number. That happens only
     * if the entity has recovered from a snapshot of events that the journal has lost.
     */
    private boolean skipsSequenceNumbers(SerializedEvent first) {
        return tail.head().epoch() > 0
                && first.sequenceNr() > tail.highestSequenceNr() + 1
                && BookkeepingEntries.isWrittenByEntity(
                        first.payload().serializerId(), first.payload().manifest());
    }

    /**
     * Deletes the events up to a sequence number. It first records that number as the deletion watermark, which hides
     * the events from readers, and then removes their rows. A number above the highest stored one, other than
     * {@code Long.MAX_VALUE}, also makes the id's future events continue after that number; this is how an entity is
     * erased. Completes with true or fails.
     */
    CompletableFuture<Boolean> deleteUpToOrFail(long toSequenceNr) {
        return deleteUpToOrFail(toSequenceNr, attempt -> completedFuture(true));
    }

    /**
     * Deletes the events up to a sequence number. If that erases a generation, the write that marks it is sent only
     * after {@code beforeErasure} has completed, and no other operation runs between the two.
     */
    CompletableFuture<Boolean> deleteUpToOrFail(
            long toSequenceNr, Function<ErasureAttempt, CompletableFuture<?>> beforeErasure) {
        return runAsOwner(() -> {
            if (toSequenceNr > tail.highestSequenceNr() && toSequenceNr < Long.MAX_VALUE) {
                return eraseHistoryAndAdvanceToOrFail(toSequenceNr, beforeErasure);
            }
            long from = tail.head().deletedTo() + 1;
            long to = Math.min(toSequenceNr, tail.highestSequenceNr());
            return updateLastPartitionOrFail(head -> head.withDeletedTo(to), List.of())
                    .thenCompose(deleted -> deleteEventRowsOrFail(from, to));
        });
    }

    /**
     * Erases the entity: deletes all its events and advances its sequence number to {@code endSequenceNr}. It first
     * repeats the row deletion of the previous erasure, which may have been interrupted. No rows of earlier erasures
     * can therefore remain, and no erasure has to look further back than one.
     */
    private CompletableFuture<Boolean> eraseHistoryAndAdvanceToOrFail(
            long endSequenceNr, Function<ErasureAttempt, CompletableFuture<?>> beforeErasure) {
        return findGenerationStart(tail.head().deletedTo())
                .thenCompose(start -> repeatErasureEndingAtOrFail(start)
                        .thenCompose(erased -> endSequenceNr % generationSpan == 0
                                ? markErasureOrFail(start, endSequenceNr, beforeErasure)
                                : updateLastPartitionOrFail(
                                        head -> head.withHighestSequenceNr(endSequenceNr)
                                                .withDeletedTo(endSequenceNr),
                                        List.of()))
                        .thenCompose(ended -> deleteEventRowsOrFail(start + 1, endSequenceNr)));
    }

    /** Opens the last partition first if necessary, so that the outcome of the attempt shows in one existing head. */
    private CompletableFuture<Boolean> markErasureOrFail(
            long startSequenceNr, long endSequenceNr, Function<ErasureAttempt, CompletableFuture<?>> beforeErasure) {
        CompletableFuture<Boolean> opened = tail.highestSequenceNr() / eventsPerPartition == tail.partitionNr()
                ? completedFuture(true)
                : updateLastPartitionOrFail(head -> head, List.of());
        return opened.thenCompose(done -> beforeErasure.apply(new ErasureAttempt(
                        persistenceId,
                        startSequenceNr,
                        tail.highestSequenceNr(),
                        endSequenceNr,
                        tail.head().epoch())))
                .thenCompose(
                        ready -> updateLastPartitionOrFail(head -> erasureMarks.mark(head, endSequenceNr), List.of()));
    }

    private CompletableFuture<Boolean> repeatErasureEndingAtOrFail(long endSequenceNr) {
        return endSequenceNr == 0
                ? completedFuture(true)
                : findGenerationStart(endSequenceNr - 1)
                        .thenCompose(start -> visitPartitions(
                                start + 1,
                                endSequenceNr,
                                partition -> partitions.deleteRowsOrFail(partition, endSequenceNr)));
    }

    /** Returns the end of the last erasure at or before a sequence number, or 0 if none is found. */
    CompletableFuture<Long> findGenerationStart(long sequenceNr) {
        return generations.findPrecedingErasureSequenceNr(sequenceNr);
    }

    /** Returns the end of the erasure that has deleted an event, if there is a proof of one. */
    CompletableFuture<OptionalLong> findErasure(long sequenceNr) {
        return findPartitionNumber(sequenceNr).thenCompose(number -> erasureMarks.findErasure(number, sequenceNr));
    }

    /** Removes the rows of events that already count as deleted. It needs no fence. Completes with true or fails. */
    CompletableFuture<Boolean> deleteEventRowsOrFail(long fromSequenceNr, long toSequenceNr) {
        return visitPartitions(
                fromSequenceNr,
                toSequenceNr,
                partition -> partitions
                        .deleteRowsOrFail(partition, toSequenceNr)
                        .thenCompose(deleted -> overwriteLastCommit(partition, toSequenceNr)));
    }

    /**
     * Cassandra keeps the last conditional write of each partition in {@code system.paxos}. For a full partition, that
     * is the write which filled it, so it is replaced by one without events once those are deleted.
     */
    private CompletableFuture<Boolean> overwriteLastCommit(PartitionKey partition, long deletedTo) {
        long partitionNr = partition.partitionNr();
        boolean isJustErased =
                partitionNr == tail.partitionNr() && erasureMarks.isFilledByErasure(partitionNr, tail.head());
        if (partitionNr >= deletedTo / eventsPerPartition || isJustErased) {
            return completedFuture(true);
        }
        return partitions
                .readHead(partition)
                .thenCompose(
                        head -> isPartitionFull(partitionNr, head) && !erasureMarks.isFilledByErasure(partitionNr, head)
                                ? applyFenceUpdate(newUpdate(partitionNr, head, head, List.of()))
                                        .thenApply(result -> true)
                                : completedFuture(true));
    }

    /**
     * Passes the partitions of an inclusive range of sequence numbers to a visitor, one at a time, and returns whether
     * it returned true for any. Each one's highest number determines the next, because an erasure jumps over many.
     */
    CompletableFuture<Boolean> visitPartitions(
            long fromSequenceNr, long toSequenceNr, Function<PartitionKey, CompletableFuture<Boolean>> visitor) {
        return findPartitionNumber(fromSequenceNr)
                .thenCompose(first -> visitPartitionsFrom(first, toSequenceNr, visitor, false));
    }

    /** Returns the number of the partition that contains, or would contain, an event. */
    CompletableFuture<Long> findPartitionNumber(long sequenceNr) {
        return sequenceNr <= eventsPerPartition
                ? completedFuture(0L)
                : findPartition(sequenceNr).thenApply(Tail::partitionNr);
    }

    /**
     * Reads the sequence number up to which events count as deleted. It is stored in the last partition, which is found
     * by searching forward from the partition that contains {@code sequenceNr}.
     */
    CompletableFuture<Long> readDeletionWatermark(long sequenceNr) {
        return findLastPartition(sequenceNr).thenApply(found -> found.head().deletedTo());
    }

    /**
     * Reads the last partition without acquiring the fence, searching forward from the partition that contains
     * {@code sequenceNr}.
     */
    CompletableFuture<Tail> findLastPartition(long sequenceNr) {
        long known = partitions.recallPartition(persistenceId);
        CompletableFuture<Head> knownHead =
                known == 0 ? completedFuture(Head.NONE) : partitions.readHead(partitionKey(known));
        return knownHead
                .thenCompose(head ->
                        head.equals(Head.NONE) ? findPartition(sequenceNr) : completedFuture(Tail.of(known, head)))
                .thenCompose(this::skipPartitionsOfErasedHistory)
                .thenCompose(this::walkToLastPartition)
                .thenApply(last -> {
                    if (last.partitionNr() > known) {
                        partitions.rememberPartition(partitionKey(last.partitionNr()));
                    }
                    return last;
                });
    }

    /** Like {@link #findLastPartition}, but includes the provisional writes that are final. */
    CompletableFuture<Tail> findFinalWrites(long sequenceNr) {
        return findLastPartition(sequenceNr)
                .thenCompose(last -> isPartitionFull(last.partitionNr(), last.head())
                        ? completedFuture(last)
                        : epochs.findFinalWrites(partitionKey(last.partitionNr()), last.head()));
    }

    /** Like {@link #findFinalWrites}, but also includes the rows that an earlier release wrote without the fence. */
    CompletableFuture<Tail> findAllWrites(long sequenceNr) {
        return findFinalWrites(sequenceNr)
                .thenCompose(last -> last.head().writer() == null
                        ? epochs.findUnfencedWrites(partitionKey(last.partitionNr()), last.head())
                        : completedFuture(last));
    }

    /** Returns the partition that contains an event, which is {@code last} or an earlier one. */
    CompletableFuture<Tail> findPartitionUpTo(Tail last, long sequenceNr) {
        return sequenceNr > last.head().openedAt()
                ? completedFuture(last)
                : findPartition(sequenceNr).thenApply(found -> found.partitionNr() < last.partitionNr() ? found : last);
    }

    /**
     * Makes one attempt to lock out the writer recorded in {@code observed} by incrementing the fence epoch, so that a
     * write which it has begun can no longer succeed. Changes nothing if the partition has been updated since it was
     * observed.
     */
    CompletableFuture<UpdateResult> revokeFence(Tail observed) {
        Head head = observed.head();
        if (!isPartitionFull(observed.partitionNr(), head)) {
            return epochs.seal(partitionKey(observed.partitionNr()), head)
                    .thenCompose(UpdateResult::requireKnownOutcome);
        }
        return applyFenceUpdate(newUpdate(
                head.highestSequenceNr() / eventsPerPartition, Head.NONE, openWithNextEpoch(head), List.of()));
    }

    /** Returns the first head of the partition after a full one, for a new epoch that has no writer yet. */
    private static Head openWithNextEpoch(Head full) {
        return full.nextPartitionHead().withWriter(null).nextEpochAfter(full.highestSequenceNr());
    }

    /**
     * Returns a partition from which to search for the last one, jumping over the history of an entity that has been
     * erased. Only partitions whose events are all deleted are skipped, so a recovery still does a serial read of every
     * full partition that it replays.
     */
    private CompletableFuture<Tail> skipPartitionsOfErasedHistory(Tail start) {
        if (!isPartitionFull(start.partitionNr(), start.head())) {
            return completedFuture(start);
        }
        return generations.findPartitionOfLatestErasure(start).thenCompose(found -> {
            long deletedTo = found.head().deletedTo();
            if (deletedTo >= found.head().openedAt()) {
                return completedFuture(found);
            }
            return deletedTo < start.highestSequenceNr() ? completedFuture(start) : findPartition(deletedTo + 1);
        });
    }

    private CompletableFuture<Tail> walkToLastPartition(Tail known) {
        if (known.head().equals(Head.NONE)) {
            return walkPastLostPartition(known, known.partitionNr());
        }
        if (!isPartitionFull(known.partitionNr(), known.head())) {
            return completedFuture(known);
        }
        long next = known.highestSequenceNr() / eventsPerPartition;
        return partitions
                .readHead(partitionKey(next))
                .thenCompose(head -> head.equals(Head.NONE)
                        ? walkPastLostPartition(known, next)
                        : walkToLastPartition(Tail.of(next, head)));
    }

    private CompletableFuture<Tail> walkPastLostPartition(Tail known, long missingPartitionNr) {
        return findPartitionAfterLost(missingPartitionNr)
                .thenCompose(
                        later -> later.head().equals(Head.NONE) ? completedFuture(known) : walkToLastPartition(later));
    }

    /**
     * Finds the partition that contains, or would contain, an event. An atomic write is never split, so a partition can
     * extend past its nominal range, and the event may be in an earlier partition than its sequence number suggests.
     */
    private CompletableFuture<Tail> findPartition(long sequenceNr) {
        return findPartition(Math.max(0, sequenceNr - 1) / eventsPerPartition, sequenceNr);
    }

    private CompletableFuture<Tail> findPartition(long partitionNr, long sequenceNr) {
        return partitions.readHead(partitionKey(partitionNr)).thenCompose(head -> {
            boolean containsEvent = !head.equals(Head.NONE) && head.openedAt() < sequenceNr;
            return partitionNr == 0 || containsEvent
                    ? completedFuture(Tail.of(partitionNr, head))
                    : findPartition(partitionNr - 1, sequenceNr);
        });
    }

    /**
     * Walks to the last partition and increments its epoch. Retries after losing a race; every lost round means that
     * another writer made progress.
     */
    private CompletableFuture<Tail> acquireFenceFrom(long partitionNr, Head stored, Head previousPartition) {
        if (isPartitionFull(partitionNr, stored)) {
            return partitions
                    .readHeadSerially(partitionKey(partitionNr))
                    .thenCompose(this::acquireFenceInNextPartition);
        }
        CompletableFuture<Head> nextEpoch = stored.equals(Head.NONE)
                ? openPartition(partitionNr, previousPartition)
                : epochs.close(partitionKey(partitionNr), stored);
        return nextEpoch.thenCompose(next -> {
            ProvisionalWriter writer = provisionalWriter;
            boolean isFull = isPartitionFull(partitionNr, next);
            Head acquired = writer == null || isFull ? next : next.withWriter(writer.id());
            return applyFenceUpdate(newUpdate(partitionNr, stored, acquired, List.of()))
                    .thenCompose(result -> {
                        if (result.isApplied() && next.skipsEpochAfter(stored)) {
                            LostWritesException loss =
                                    LostWritesException.ofActivation(persistenceId, next.highestSequenceNr());
                            if (!reportLoss.test(loss)) {
                                return failedFuture(loss);
                            }
                        }
                        return result.isApplied() && !isFull
                                ? completedFuture(Tail.of(partitionNr, acquired))
                                : acquireFenceFrom(partitionNr, result.currentHead(), previousPartition);
                    });
        });
    }

    /**
     * Returns the first head of a partition. Provisional rows without a head show that the store has lost the head while
     * its writer continued. The new head then covers those rows, so that the replay reports the missing events.
     */
    private CompletableFuture<Head> openPartition(long partitionNr, Head previousPartition) {
        Head opened = openWithNextEpoch(previousPartition);
        AtomicReference<Head> head = new AtomicReference<>(opened);
        return provisionalWriter == null
                ? completedFuture(opened)
                : partitions
                        .readRowsDescending(partitionKey(partitionNr), opened.highestSequenceNr(), row -> {
                            if (row.isProvisional()) {
                                long epoch = Math.max(opened.epoch(), row.epoch() + 1);
                                head.set(new Head(epoch, row.writeLast(), opened.openedAt(), opened.deletedTo()));
                            }
                            return false;
                        })
                        .thenApply(read -> head.get());
    }

    /**
     * An empty last partition may be one that the store has lost. If a later one proves that, this closes it without
     * its events, which every replay that needs them then reports as lost.
     */
    private CompletableFuture<Tail> passLostPartition(Tail acquired) {
        Head head = acquired.head();
        if (head.highestSequenceNr() > head.openedAt()) {
            return completedFuture(acquired);
        }
        return findPartitionAfterLost(acquired.partitionNr()).thenCompose(later -> {
            if (later.head().equals(Head.NONE)) {
                return completedFuture(acquired);
            }
            Head closed = head.withHighestSequenceNr(Math.max(
                    later.partitionNr() * eventsPerPartition,
                    Math.min(later.head().openedAt(), (later.partitionNr() + 1) * eventsPerPartition - 1)));
            return applyFenceUpdate(newUpdate(acquired.partitionNr(), head, closed, List.of()))
                    .thenCompose(result -> acquireFenceFrom(acquired.partitionNr(), result.currentHead(), Head.NONE))
                    .thenCompose(this::passLostPartition);
        });
    }

    /** Looks for the partitions that can follow one: the next, and that of the next generation. */
    private CompletableFuture<Tail> findPartitionAfterLost(long partitionNr) {
        long lastOwnNr = (partitionNr + 1) * eventsPerPartition - 1;
        long nextGeneration = (lastOwnNr / generationSpan + 1) * generationSpan / eventsPerPartition;
        return partitions.readFirstPresent(persistenceId, List.of(partitionNr + 1, nextGeneration));
    }

    private CompletableFuture<Tail> acquireFenceInNextPartition(Head full) {
        long next = full.highestSequenceNr() / eventsPerPartition;
        return partitions.readHead(partitionKey(next)).thenCompose(head -> acquireFenceFrom(next, head, full));
    }

    /**
     * Applies a conditional update that takes over ownership of the log, and fails without a retry if the outcome is
     * unknown. That is safe, because the next recovery acquires a higher fence epoch.
     */
    private CompletableFuture<UpdateResult> applyFenceUpdate(HeadUpdate update) {
        return partitions.compareAndSet(update).thenCompose(UpdateResult::requireKnownOutcome);
    }

    /**
     * A write is conditional if it opens a partition or skips numbers. So is one that reaches a generation's end,
     * because an erasure would not delete its rows if a seal voided them.
     */
    private CompletableFuture<Boolean> appendOrFail(List<SerializedEvent> events) {
        long highest = tail.highestSequenceNr();
        long last = events.get(events.size() - 1).sequenceNr();
        ProvisionalWriter writer = provisionalWriter;
        boolean continuesPartition = highest / eventsPerPartition == tail.partitionNr()
                && last == highest + events.size()
                && highest / generationSpan == last / generationSpan;
        return writer != null && continuesPartition
                ? appendProvisionallyOrFail(writer, events, last)
                : updateLastPartitionOrFail(head -> head.withHighestSequenceNr(last), events);
    }

    private CompletableFuture<Boolean> appendProvisionallyOrFail(
            ProvisionalWriter writer, List<SerializedEvent> events, long last) {
        PartitionKey partition = partitionKey(tail.partitionNr());
        long epoch = tail.head().epoch();
        return writer.write(partition, epoch, events)
                .whenComplete((laterHead, failure) -> needsRecovery = failure == null
                        ? laterHead.isPresent()
                        : PluginFutures.unwrap(failure) instanceof UnknownOutcomeException)
                .thenCompose(laterHead -> {
                    if (laterHead.isPresent()) {
                        provisionalWriter = null;
                        Head stored = laterHead.get();
                        long storedTo = stored.equals(Head.NONE) ? tail.head().openedAt() : stored.highestSequenceNr();
                        if (storedTo < tail.highestSequenceNr()) {
                            return recordLostEventsAndFail(partition, stored, storedTo);
                        }
                        if (stored.epoch() < epoch || storedTo < last || stored.isVoid(last, epoch)) {
                            return failedFuture(new FencedException(persistenceId, epoch, stored.epoch()));
                        }
                    }
                    tail = tail.withHighestSequenceNr(last);
                    return completedFuture(true);
                });
    }

    /**
     * Changes the metadata (head) of the last partition and inserts events in one conditional write. If that opens a
     * new partition, the previous one's head is first updated to its true highest sequence number, which could not be
     * derived from its rows once they are deleted. Completes with true or fails.
     */
    private CompletableFuture<Boolean> updateLastPartitionOrFail(
            UnaryOperator<Head> headChange, List<SerializedEvent> events) {
        boolean isHeadOutdated = tail.highestSequenceNr() / eventsPerPartition != tail.partitionNr()
                && !isPartitionFull(tail.partitionNr(), tail.head());
        CompletableFuture<Boolean> filled = isHeadOutdated
                ? applyWithRetriesOrFail(
                        () -> newUpdate(tail.partitionNr(), tail.head(), tail.upToDateHead(), List.of()), MAX_RETRIES)
                : completedFuture(true);
        return filled.thenCompose(done -> failIfFullPartitionLostEvents())
                .thenCompose(intact -> applyWithRetriesOrFail(() -> buildUpdate(headChange, events), MAX_RETRIES));
    }

    /**
     * Fails if the last partition is full and the store has lost its latest events. The conditional write that opens
     * the next partition checks only that new partition, so it would not detect the loss.
     */
    private CompletableFuture<Boolean> failIfFullPartitionLostEvents() {
        Tail last = tail;
        if (!isPartitionFull(last.partitionNr(), last.head())) {
            return completedFuture(true);
        }
        return partitions.readHeadSerially(partitionKey(last.partitionNr())).thenCompose(storedHead -> {
            long storedTo = storedHead.equals(Head.NONE) ? last.head().openedAt() : storedHead.highestSequenceNr();
            return storedTo >= last.head().highestSequenceNr()
                    ? completedFuture(true)
                    : recordLostEventsAndFail(partitionKey(last.partitionNr()), storedHead, storedTo);
        });
    }

    /** Builds an update of the last partition, which opens a new partition if the current one is full. */
    private HeadUpdate buildUpdate(UnaryOperator<Head> headChange, List<SerializedEvent> events) {
        long partitionNr = tail.highestSequenceNr() / eventsPerPartition;
        return partitionNr == tail.partitionNr()
                ? newUpdate(partitionNr, tail.head(), headChange.apply(tail.upToDateHead()), events)
                : newUpdate(
                        partitionNr,
                        Head.NONE,
                        headChange.apply(tail.upToDateHead().nextPartitionHead()),
                        events);
    }

    /**
     * Applies a conditional update as the log's owner, and retries it if the outcome is unknown. The condition prevents
     * it from being applied twice, and a rejected retry shows whether the first attempt was applied. Never completes
     * with false: it fails if the update is not known to have been applied.
     */
    private CompletableFuture<Boolean> applyWithRetriesOrFail(Supplier<HeadUpdate> updateSupplier, int retriesLeft) {
        HeadUpdate update = updateSupplier.get();
        return partitions.compareAndSet(update).thenCompose(result -> {
            UnknownOutcomeException unknownOutcome = result.unknownOutcome();
            if (unknownOutcome == null) {
                return confirmUpdateOrRetryOrFail(update, result, updateSupplier, retriesLeft);
            }
            if (retriesLeft == 0) {
                return failedFuture(unknownOutcome);
            }
            onUnknownOutcome.run();
            return applyWithRetriesOrFail(updateSupplier, retriesLeft - 1)
                    .exceptionallyCompose(retryFailure ->
                            failedFuture(CassandraFailures.chooseFailureAfterRetry(unknownOutcome, retryFailure)));
        });
    }

    private CompletableFuture<Boolean> confirmUpdateOrRetryOrFail(
            HeadUpdate update, UpdateResult result, Supplier<HeadUpdate> updateSupplier, int retriesLeft) {
        long partitionNr = update.partition().partitionNr();
        long heldEpoch = tail.head().epoch();
        Head storedHead = result.currentHead();
        // No other writer uses this fence epoch, so if the partition already has the values that this update sets, an
        // earlier attempt of it was applied.
        if (result.isApplied() || storedHead.matches(update.after())) {
            tail = Tail.of(partitionNr, update.after());
            return completedFuture(true);
        }
        long storedTo = storedHead.equals(Head.NONE) ? update.before().openedAt() : storedHead.highestSequenceNr();
        if (storedTo < tail.highestSequenceNr()) {
            return recordLostEventsAndFail(update.partition(), storedHead, storedTo);
        }
        boolean isOwnUpdate =
                storedHead.epoch() == heldEpoch && storedHead.highestSequenceNr() <= tail.highestSequenceNr();
        if (isOwnUpdate && retriesLeft > 0) {
            // An earlier update by this journal, whose outcome was unknown, has been applied after all.
            tail = new Tail(partitionNr, storedHead, tail.highestSequenceNr());
            return applyWithRetriesOrFail(updateSupplier, retriesLeft - 1);
        }
        return areEventsStored(update, retriesLeft < MAX_RETRIES).thenCompose(isStored -> {
            if (!isStored) {
                return failedFuture(new FencedException(persistenceId, heldEpoch, storedHead.epoch()));
            }
            tail = tail.withHighestSequenceNr(update.after().highestSequenceNr());
            return completedFuture(true);
        });
    }

    /**
     * Fails a write because the stored highest sequence number has gone backward, which means that the store lost
     * acknowledged events. It first tries to restore that number, without the events, so that the lost numbers are not
     * reused and the next recovery detects the loss on any node.
     */
    private CompletableFuture<Boolean> recordLostEventsAndFail(PartitionKey partition, Head storedHead, long storedTo) {
        LostWritesException loss =
                LostWritesException.ofMissingSequenceNumbers(persistenceId, storedTo + 1, tail.highestSequenceNr());
        // The write fails even if the loss is accepted, because the writer's state contains the lost events.
        boolean unused = reportLoss.test(loss);
        if (isPartitionFull(partition.partitionNr(), storedHead)) {
            return failedFuture(loss);
        }
        return epochs.closeIgnoringLaterEpochs(partition, storedHead)
                .thenApply(closed -> new Head(
                        Math.max(closed.epoch(), tail.head().epoch() + 1),
                        Math.max(closed.highestSequenceNr(), tail.highestSequenceNr()),
                        storedHead.equals(Head.NONE) ? storedTo : closed.openedAt(),
                        Math.max(closed.deletedTo(), tail.head().deletedTo()),
                        null,
                        withOwnEpochSealed(closed.seals()),
                        Head.EpochState.OPEN,
                        0))
                .thenCompose(withHole ->
                        partitions.compareAndSet(new HeadUpdate(partition, storedHead, withHole, List.of())))
                .handle((result, failure) -> true)
                .thenCompose(attempted -> failedFuture(loss));
    }

    /** The write that has revealed a loss may have left provisional rows. */
    private Map<Long, Long> withOwnEpochSealed(Map<Long, Long> seals) {
        Map<Long, Long> all = new TreeMap<>(seals);
        if (tail.head().writer() != null) {
            all.merge(tail.highestSequenceNr(), tail.head().epoch(), Math::max);
        }
        return all;
    }

    /**
     * Returns whether an earlier attempt stored the update's events before another journal acquired the fence. Fails if
     * that journal has deleted the evidence.
     */
    private CompletableFuture<Boolean> areEventsStored(HeadUpdate update, boolean hasEarlierAttempt) {
        List<SerializedEvent> events = update.events();
        if (events.isEmpty()) {
            return completedFuture(false);
        }
        long last = events.get(events.size() - 1).sequenceNr();
        return partitions
                .containsEvent(update.partition(), last, update.after().epoch())
                .thenCompose(isFound -> isFound || !hasEarlierAttempt
                        ? completedFuture(isFound)
                        : readDeletionWatermark(last)
                                .thenCompose(deletedTo -> deletedTo < last
                                        ? completedFuture(false)
                                        : failedFuture(new IllegalStateException("its events have been deleted"))));
    }

    private CompletableFuture<Boolean> visitPartitionsFrom(
            long partitionNr,
            long toSequenceNr,
            Function<PartitionKey, CompletableFuture<Boolean>> visitor,
            boolean isAnyTrue) {
        PartitionKey partition = partitionKey(partitionNr);
        Tail last = tail;
        boolean isKnownLast = partitionNr >= toSequenceNr / eventsPerPartition
                || (partitionNr == last.partitionNr() && last.highestSequenceNr() >= toSequenceNr);
        return visitor.apply(partition).thenCompose(result -> {
            boolean soFar = isAnyTrue || result;
            return isKnownLast
                    ? completedFuture(soFar)
                    : partitions
                            .readHead(partition)
                            .thenCompose(head -> head.highestSequenceNr() >= toSequenceNr
                                    ? completedFuture(soFar)
                                    : visitPartitionsFrom(
                                            Math.max(partitionNr + 1, head.highestSequenceNr() / eventsPerPartition),
                                            toSequenceNr,
                                            visitor,
                                            soFar));
        });
    }

    private boolean isPartitionFull(long partitionNr, Head head) {
        return !head.equals(Head.NONE) && head.highestSequenceNr() / eventsPerPartition != partitionNr;
    }

    private HeadUpdate newUpdate(long partitionNr, Head before, Head after, List<SerializedEvent> events) {
        return new HeadUpdate(partitionKey(partitionNr), before, after, events);
    }

    private PartitionKey partitionKey(long partitionNr) {
        return new PartitionKey(persistenceId, partitionNr);
    }

    /** Runs a write or a deletion. It is refused, and thus not stored, once the log needs a recovery. */
    private CompletableFuture<Boolean> runAsOwner(Supplier<CompletableFuture<Boolean>> operation) {
        return runSequentially(() -> {
            long epoch = tail.head().epoch();
            return needsRecovery ? failedFuture(new FencedException(persistenceId, epoch, epoch + 1)) : operation.get();
        });
    }

    private synchronized <T> CompletableFuture<T> runSequentially(Supplier<CompletableFuture<T>> operation) {
        CompletableFuture<T> result = lastOperation
                .handle((value, failure) -> {
                    if (failure != null) {
                        provisionalWriter = null;
                    }
                    return true;
                })
                .thenCompose(before -> operation.get());
        lastOperation = result;
        return result;
    }
}
