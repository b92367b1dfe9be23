package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.muster.persistence.FencedException;
import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.cassandra.FencedLog.Head;
import dev.muster.persistence.cassandra.PartitionStore.HeadUpdate;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.cassandra.PartitionStore.UpdateResult;
import dev.muster.persistence.plugin.BookkeepingEntries;
import dev.muster.persistence.plugin.LostWritesException;
import dev.muster.persistence.plugin.SerializedEvent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The fenced event log of one persistence id, as seen by one journal. Operations run one at a time, in submission
 * order. Thread safe.
 *
 * <p>The events are split into partitions by sequence number. Each partition has a {@link Head} that holds the fence
 * epoch and the highest sequence number. A fenced write compares and replaces the head, and inserts its events in the
 * same transaction. Recovery acquires the fence by incrementing the epoch, which makes the previous owner's next
 * comparison fail.
 *
 * <p>The highest stored sequence number alone determines the last partition, and the owner is the journal that holds
 * the epoch in that partition's head. A full partition never changes again, because its head no longer matches what any
 * writer expects. A new owner and the previous writer therefore always compete for the same partition, even one that
 * neither has opened yet. The first to update its head wins, and the other is rejected. ADR 13 has the full argument.
 */
final class FencedLog {
    /** How often an update is retried. All attempts together must take less than the circuit breaker's call timeout. */
    private static final int MAX_RETRIES = 2;

    /** Determines when the fence is checked. */
    enum FencingMode {
        /** Every write checks the fence, and is rejected if another journal holds it. */
        EVERY_WRITE,
        /**
         * Only recovery and the opening of a partition check the fence. A stale writer's events are detected by the
         * next recovery.
         */
        AT_RECOVERY
    }

    private final String persistenceId;
    private final PartitionStore partitions;
    private final long eventsPerPartition;
    private final FencingMode fencingMode;
    private final Runnable onUnknownOutcome;
    private final Predicate<LostWritesException> reportLoss;
    private final GenerationSearch generations;
    private CompletableFuture<?> lastOperation = completedFuture(true);
    /** Updated by only one operation at a time. */
    private volatile Tail tail = Tail.NEW;

    /** Creates a log for reading, which has no losses to report. */
    FencedLog(
            String persistenceId,
            PartitionStore partitions,
            long eventsPerPartition,
            FencingMode fencingMode,
            Runnable onUnknownOutcome) {
        this(
                persistenceId,
                partitions,
                eventsPerPartition,
                Erasure.GENERATION_SPAN,
                fencingMode,
                onUnknownOutcome,
                loss -> false);
    }

    /**
     * Creates a log for writing.
     *
     * @param eventsPerPartition the number of sequence numbers after which a new partition starts
     * @param generationSpan see {@link Erasure#GENERATION_SPAN}
     * @param onUnknownOutcome called before a write with an unknown outcome is retried
     * @param reportLoss reports lost writes, and returns whether the operator has accepted their loss
     */
    FencedLog(
            String persistenceId,
            PartitionStore partitions,
            long eventsPerPartition,
            long generationSpan,
            FencingMode fencingMode,
            Runnable onUnknownOutcome,
            Predicate<LostWritesException> reportLoss) {
        this.persistenceId = persistenceId;
        this.partitions = partitions;
        this.eventsPerPartition = eventsPerPartition;
        this.fencingMode = fencingMode;
        this.onUnknownOutcome = onUnknownOutcome;
        this.reportLoss = reportLoss;
        this.generations = new GenerationSearch(
                partitionNr -> partitions.readHead(new PartitionKey(persistenceId, partitionNr)),
                eventsPerPartition,
                generationSpan);
    }

    /** Returns whether each write compares the head. Only then does a missing event prove a loss. */
    boolean isEveryWriteFenced() {
        return fencingMode == FencingMode.EVERY_WRITE;
    }

    /** Returns this journal's cached view of the last partition. */
    Tail tail() {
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
                .thenCompose(this::skipErasedGenerations)
                .thenCompose(start -> acquireFenceFrom(start.partitionNr(), start.head(), Head.NONE))
                .thenApply(acquired -> {
                    tail = acquired;
                    return acquired.highestSequenceNr();
                }));
    }

    /** Stores consecutive events atomically. */
    CompletableFuture<Boolean> write(List<SerializedEvent> events) {
        return write(events, epoch -> completedFuture(true));
    }

    /**
     * Stores consecutive events atomically once {@code beforeWrite} has completed. That callback receives the epoch of
     * the write, and no other operation runs between it and the write.
     */
    CompletableFuture<Boolean> write(List<SerializedEvent> events, LongFunction<CompletableFuture<?>> beforeWrite) {
        return runSequentially(() -> {
            long first = events.get(0).sequenceNr();
            if (first <= tail.highestSequenceNr()) {
                return failedFuture(new IllegalStateException("The write to [" + persistenceId
                        + "] from sequence number " + first + " was rejected: this journal has already stored "
                        + tail.highestSequenceNr() + ", so two instances of the entity are writing."));
            }
            if (skipsSequenceNumbers(events.get(0))) {
                LostWritesException loss =
                        LostWritesException.ofHole(persistenceId, tail.highestSequenceNr() + 1, first - 1);
                if (!reportLoss.test(loss)) {
                    return failedFuture(loss);
                }
            }
            return beforeWrite.apply(tail.head().epoch()).thenCompose(ready -> append(events));
        });
    }

    /** An entity skips numbers only if it has recovered from a snapshot of events that the journal has lost. */
    private boolean skipsSequenceNumbers(SerializedEvent first) {
        return isEveryWriteFenced()
                && tail.head().epoch() > 0
                && first.sequenceNr() > tail.highestSequenceNr() + 1
                && BookkeepingEntries.isWrittenByEntity(
                        first.payload().serializerId(), first.payload().manifest());
    }

    /**
     * Deletes events up to a sequence number. It first updates the head, which hides them from readers, and then
     * removes their rows. A number above the highest stored one ends the id's current generation, and the next
     * generation continues from there.
     */
    CompletableFuture<Boolean> delete(long toSequenceNr) {
        return runSequentially(() -> {
            if (toSequenceNr > tail.highestSequenceNr() && toSequenceNr < Long.MAX_VALUE) {
                return endGeneration(toSequenceNr);
            }
            long from = tail.head().deletedTo() + 1;
            long to = Math.min(toSequenceNr, tail.highestSequenceNr());
            return updateLastPartition(head -> head.withDeletedTo(to), List.of())
                    .thenCompose(deleted -> eraseRows(from, to));
        });
    }

    /**
     * Erases the previous generation again before ending this one, because that erasure may have been interrupted. A
     * generation therefore ends only when all earlier ones have no rows left, and no erasure has to look further back.
     */
    private CompletableFuture<Boolean> endGeneration(long endSequenceNr) {
        return generations
                .findGenerationStart(tail.head().deletedTo())
                .thenCompose(start -> eraseGenerationEndingAt(start)
                        .thenCompose(erased -> updateLastPartition(
                                head -> head.withHighestSequenceNr(endSequenceNr)
                                        .withDeletedTo(endSequenceNr),
                                List.of()))
                        .thenCompose(ended -> eraseRows(start + 1, endSequenceNr)));
    }

    private CompletableFuture<Boolean> eraseGenerationEndingAt(long endSequenceNr) {
        return endSequenceNr == 0
                ? completedFuture(true)
                : generations
                        .findGenerationStart(endSequenceNr - 1)
                        .thenCompose(start -> eraseRows(start + 1, endSequenceNr));
    }

    private CompletableFuture<Boolean> eraseRows(long fromSequenceNr, long toSequenceNr) {
        return findPartitionNumber(fromSequenceNr).thenCompose(first -> eraseFromPartition(first, toSequenceNr));
    }

    /** Returns the number of the partition that contains, or would contain, an event. */
    CompletableFuture<Long> findPartitionNumber(long sequenceNr) {
        return sequenceNr <= eventsPerPartition
                ? completedFuture(0L)
                : findPartition(sequenceNr).thenApply(Tail::partitionNr);
    }

    /**
     * Reads the deletion watermark from the last partition, searching forward from the partition that contains
     * {@code sequenceNr}.
     */
    CompletableFuture<Long> readDeletedTo(long sequenceNr) {
        return findLastPartition(sequenceNr).thenApply(found -> found.head().deletedTo());
    }

    /**
     * Reads the last partition without acquiring the fence, searching forward from the partition that contains
     * {@code sequenceNr}.
     */
    CompletableFuture<Tail> findLastPartition(long sequenceNr) {
        return findPartition(sequenceNr)
                .thenCompose(this::skipErasedGenerations)
                .thenCompose(this::walkToLastPartition);
    }

    /**
     * Makes one attempt to take the fence away from exactly the owner in {@code observed}, so that a write which that
     * owner has announced can no longer succeed. Changes nothing if the head has changed since it was observed.
     */
    CompletableFuture<UpdateResult> revokeFence(Tail observed) {
        Head head = observed.head();
        return applyFenceUpdate(
                isFull(observed.partitionNr(), head)
                        ? newUpdate(
                                head.highestSequenceNr() / eventsPerPartition,
                                Head.NONE,
                                head.nextPartitionHead().withNextEpoch(),
                                List.of())
                        : newUpdate(observed.partitionNr(), head, head.withNextEpoch(), List.of()));
    }

    /**
     * Returns a partition from which to walk to the last one, skipping the generations that have been erased. Only
     * partitions whose events are all deleted are skipped, so a new owner still does a serial read of every full
     * partition that it replays.
     */
    private CompletableFuture<Tail> skipErasedGenerations(Tail start) {
        if (!isFull(start.partitionNr(), start.head())) {
            return completedFuture(start);
        }
        return generations.findLastBoundaryAfter(start).thenCompose(found -> {
            long deletedTo = found.head().deletedTo();
            if (deletedTo >= found.head().openedAt()) {
                return completedFuture(found);
            }
            return deletedTo < start.highestSequenceNr() ? completedFuture(start) : findPartition(deletedTo + 1);
        });
    }

    private CompletableFuture<Tail> walkToLastPartition(Tail known) {
        if (!isFull(known.partitionNr(), known.head())) {
            return completedFuture(known);
        }
        long next = known.highestSequenceNr() / eventsPerPartition;
        return partitions
                .readHead(partitionKey(next))
                .thenCompose(head ->
                        head.equals(Head.NONE) ? completedFuture(known) : walkToLastPartition(Tail.of(next, head)));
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
    private CompletableFuture<Tail> acquireFenceFrom(long partitionNr, Head stored, Head initialHead) {
        if (isFull(partitionNr, stored)) {
            return partitions.readHeadSerially(partitionKey(partitionNr)).thenCompose(this::acquireFenceAfter);
        }
        Head acquired = (stored.equals(Head.NONE) ? initialHead : stored).withNextEpoch();
        return applyFenceUpdate(newUpdate(partitionNr, stored, acquired, List.of()))
                .thenCompose(result -> {
                    if (!result.isApplied()) {
                        return acquireFenceFrom(partitionNr, result.currentHead(), initialHead);
                    }
                    return stored.equals(Head.NONE)
                            ? completedFuture(Tail.of(partitionNr, acquired))
                            : includeUnfencedEvents(partitionNr, acquired);
                });
    }

    private CompletableFuture<Tail> acquireFenceAfter(Head full) {
        long next = full.highestSequenceNr() / eventsPerPartition;
        return partitions
                .readHead(partitionKey(next))
                .thenCompose(head -> acquireFenceFrom(next, head, full.nextPartitionHead()));
    }

    /**
     * Advances the head over events that were inserted without updating it. The entity type may have been unfenced when
     * they were written.
     */
    private CompletableFuture<Tail> includeUnfencedEvents(long partitionNr, Head acquired) {
        return partitions.readHighestSequenceNr(partitionKey(partitionNr)).thenCompose(last -> {
            if (last <= acquired.highestSequenceNr()) {
                return completedFuture(Tail.of(partitionNr, acquired));
            }
            Head known = acquired.withHighestSequenceNr(last);
            return applyFenceUpdate(newUpdate(partitionNr, acquired, known, List.of()))
                    .thenCompose(result -> result.isApplied() && !isFull(partitionNr, known)
                            ? completedFuture(Tail.of(partitionNr, known))
                            : acquireFenceFrom(partitionNr, result.currentHead(), Head.NONE));
        });
    }

    /**
     * Fails without a retry if the outcome is unknown. That is safe, because the next recovery acquires a higher epoch.
     */
    private CompletableFuture<UpdateResult> applyFenceUpdate(HeadUpdate update) {
        return partitions.compareAndSet(update).thenCompose(result -> {
            UnknownOutcomeException unknownOutcome = result.unknownOutcome();
            return unknownOutcome == null ? completedFuture(result) : failedFuture(unknownOutcome);
        });
    }

    private CompletableFuture<Boolean> append(List<SerializedEvent> events) {
        long last = events.get(events.size() - 1).sequenceNr();
        boolean isSamePartition = tail.highestSequenceNr() / eventsPerPartition == tail.partitionNr();
        if (isSamePartition
                && fencingMode == FencingMode.AT_RECOVERY
                && tail.head().epoch() > 0) {
            return partitions
                    .insertUnfenced(
                            partitionKey(tail.partitionNr()), tail.head().epoch(), events)
                    .thenApply(added -> {
                        tail = tail.withHighestSequenceNr(last);
                        return true;
                    });
        }
        return updateLastPartition(head -> head.withHighestSequenceNr(last), events);
    }

    /**
     * Updates the last partition. When that opens a new partition, the previous head is first updated to its true
     * highest sequence number, which could not be derived from its rows once they are erased.
     */
    private CompletableFuture<Boolean> updateLastPartition(
            UnaryOperator<Head> headChange, List<SerializedEvent> events) {
        boolean needsSealing = tail.highestSequenceNr() / eventsPerPartition != tail.partitionNr()
                && !isFull(tail.partitionNr(), tail.head());
        CompletableFuture<Boolean> sealed = needsSealing
                ? applyWithRetries(
                        () -> newUpdate(tail.partitionNr(), tail.head(), tail.upToDateHead(), List.of()), MAX_RETRIES)
                : completedFuture(true);
        return sealed.thenCompose(done -> requireFullPartitionIntact())
                .thenCompose(intact -> applyWithRetries(() -> buildUpdate(headChange, events), MAX_RETRIES));
    }

    /**
     * Verifies that the full partition has not lost its last events. Opening the next partition compares only the new
     * head, so it would not detect that.
     */
    private CompletableFuture<Boolean> requireFullPartitionIntact() {
        Tail last = tail;
        if (!isEveryWriteFenced() || !isFull(last.partitionNr(), last.head())) {
            return completedFuture(true);
        }
        return partitions.readHeadSerially(partitionKey(last.partitionNr())).thenCompose(storedHead -> {
            long storedTo = storedHead.equals(Head.NONE) ? last.head().openedAt() : storedHead.highestSequenceNr();
            return storedTo >= last.head().highestSequenceNr()
                    ? completedFuture(true)
                    : recordHoleAndFail(
                            newUpdate(last.partitionNr(), last.head(), last.head(), List.of()), storedHead, storedTo);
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
     * Applies an update under this journal's fence, and retries it if the outcome is unknown. The head comparison
     * prevents it from being applied twice, and a rejected retry shows whether the first attempt was applied.
     */
    private CompletableFuture<Boolean> applyWithRetries(Supplier<HeadUpdate> updateSupplier, int retriesLeft) {
        HeadUpdate update = updateSupplier.get();
        return partitions.compareAndSet(update).thenCompose(result -> {
            UnknownOutcomeException unknownOutcome = result.unknownOutcome();
            if (unknownOutcome == null) {
                return interpretUpdateResult(update, result, updateSupplier, retriesLeft);
            }
            if (retriesLeft == 0) {
                return failedFuture(unknownOutcome);
            }
            onUnknownOutcome.run();
            return applyWithRetries(updateSupplier, retriesLeft - 1)
                    .exceptionallyCompose(retryFailure ->
                            failedFuture(CassandraFailures.chooseFailureAfterRetry(unknownOutcome, retryFailure)));
        });
    }

    private CompletableFuture<Boolean> interpretUpdateResult(
            HeadUpdate update, UpdateResult result, Supplier<HeadUpdate> updateSupplier, int retriesLeft) {
        long partitionNr = update.partition().partitionNr();
        long heldEpoch = tail.head().epoch();
        Head storedHead = result.currentHead();
        // No other writer uses this epoch, so a matching head proves that an earlier attempt of this update was
        // applied.
        if (result.isApplied() || storedHead.equals(update.after())) {
            tail = Tail.of(partitionNr, update.after());
            return completedFuture(true);
        }
        long storedTo = storedHead.equals(Head.NONE) ? update.before().openedAt() : storedHead.highestSequenceNr();
        if (isEveryWriteFenced() && storedTo < tail.highestSequenceNr()) {
            return recordHoleAndFail(update, storedHead, storedTo);
        }
        boolean isOwnUpdate =
                storedHead.epoch() == heldEpoch && storedHead.highestSequenceNr() <= tail.highestSequenceNr();
        if (isOwnUpdate && retriesLeft > 0) {
            // An earlier update by this journal, whose outcome was unknown, has been applied after all.
            tail = new Tail(partitionNr, storedHead, tail.highestSequenceNr());
            return applyWithRetries(updateSupplier, retriesLeft - 1);
        }
        return areEventsStored(update).thenCompose(isStored -> {
            if (!isStored) {
                return failedFuture(new FencedException(persistenceId, heldEpoch, storedHead.epoch()));
            }
            tail = tail.withHighestSequenceNr(update.after().highestSequenceNr());
            return completedFuture(true);
        });
    }

    /**
     * Handles a head whose sequence number has gone backward, which means that the store lost writes. The head is
     * restored to the highest acknowledged number, without the events, so that the lost numbers are not reused and the
     * next recovery finds the hole on any node.
     */
    private CompletableFuture<Boolean> recordHoleAndFail(HeadUpdate rejectedUpdate, Head storedHead, long storedTo) {
        LostWritesException loss = LostWritesException.ofHole(persistenceId, storedTo + 1, tail.highestSequenceNr());
        // The write fails even if the loss is accepted, because the writer's state contains the lost events.
        boolean unused = reportLoss.test(loss);
        if (isFull(rejectedUpdate.partition().partitionNr(), storedHead)) {
            return failedFuture(loss);
        }
        Head withHole = new Head(
                Math.max(storedHead.epoch(), tail.head().epoch()) + 1,
                tail.highestSequenceNr(),
                storedHead.equals(Head.NONE) ? storedTo : storedHead.openedAt(),
                Math.max(storedHead.deletedTo(), tail.head().deletedTo()));
        return partitions
                .compareAndSet(new HeadUpdate(rejectedUpdate.partition(), storedHead, withHole, List.of()))
                .handle((result, failure) -> true)
                .thenCompose(attempted -> failedFuture(loss));
    }

    /** Returns whether the update's events were stored before another journal acquired the fence. */
    private CompletableFuture<Boolean> areEventsStored(HeadUpdate update) {
        List<SerializedEvent> events = update.events();
        return events.isEmpty()
                ? completedFuture(false)
                : partitions.containsEvent(
                        update.partition(),
                        events.get(events.size() - 1).sequenceNr(),
                        update.after().epoch());
    }

    /**
     * Erases rows partition by partition. It follows each head to the next partition, because an erased id skips many
     * partition numbers.
     */
    private CompletableFuture<Boolean> eraseFromPartition(long partitionNr, long toSequenceNr) {
        PartitionKey partition = partitionKey(partitionNr);
        return partitions
                .deleteRows(partition, toSequenceNr)
                .thenCompose(erased -> partitionNr >= tail.partitionNr()
                        ? completedFuture(true)
                        : partitions
                                .readHead(partition)
                                .thenCompose(head -> head.highestSequenceNr() >= toSequenceNr
                                        ? completedFuture(true)
                                        : eraseFromPartition(
                                                Math.max(
                                                        partitionNr + 1, head.highestSequenceNr() / eventsPerPartition),
                                                toSequenceNr)));
    }

    private boolean isFull(long partitionNr, Head head) {
        return !head.equals(Head.NONE) && head.highestSequenceNr() / eventsPerPartition != partitionNr;
    }

    private HeadUpdate newUpdate(long partitionNr, Head before, Head after, List<SerializedEvent> events) {
        return new HeadUpdate(partitionKey(partitionNr), before, after, events);
    }

    private PartitionKey partitionKey(long partitionNr) {
        return new PartitionKey(persistenceId, partitionNr);
    }

    private synchronized <T> CompletableFuture<T> runSequentially(Supplier<CompletableFuture<T>> operation) {
        CompletableFuture<T> result =
                lastOperation.handle((value, failure) -> true).thenCompose(before -> operation.get());
        lastOperation = result;
        return result;
    }

    /**
     * The static columns of an event partition. A head is only ever replaced as a whole by compare-and-set, together
     * with the events of a write.
     *
     * @param epoch the fence epoch; writers with a lower epoch are rejected. 0 if the id has never been recovered
     * @param highestSequenceNr the highest sequence number stored in this or an earlier partition
     * @param openedAt the highest sequence number when the partition was opened; the partition holds only later events
     * @param deletedTo events up to this number count as deleted, even if their rows still exist
     */
    record Head(long epoch, long highestSequenceNr, long openedAt, long deletedTo) {
        /** The head of a partition that has not been opened, whose columns are null. */
        static final Head NONE = new Head(0, 0, 0, 0);

        Head withNextEpoch() {
            return new Head(epoch + 1, highestSequenceNr, openedAt, deletedTo);
        }

        Head withHighestSequenceNr(long sequenceNr) {
            return new Head(epoch, sequenceNr, openedAt, deletedTo);
        }

        Head withDeletedTo(long upToSequenceNr) {
            return new Head(epoch, highestSequenceNr, openedAt, Math.max(deletedTo, upToSequenceNr));
        }

        Head nextPartitionHead() {
            return new Head(epoch, highestSequenceNr, highestSequenceNr, deletedTo);
        }
    }

    /**
     * A partition of a persistence id and its head, usually the last partition as cached by the fence holder.
     *
     * @param partitionNr the number of the partition
     * @param head the partition's head
     * @param highestSequenceNr the highest stored sequence number, which exceeds that of the head after unfenced writes
     */
    record Tail(long partitionNr, Head head, long highestSequenceNr) {
        /** The tail of an id that has never been written. */
        static final Tail NEW = new Tail(0, Head.NONE, 0);

        static Tail of(long partitionNr, Head head) {
            return new Tail(partitionNr, head, head.highestSequenceNr());
        }

        /** Returns the head advanced over any unfenced writes. */
        Head upToDateHead() {
            return head.withHighestSequenceNr(highestSequenceNr);
        }

        Tail withHighestSequenceNr(long sequenceNr) {
            return new Tail(partitionNr, head, sequenceNr);
        }
    }
}
