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
 * The events of one persistence id as one journal writes them, one operation after the other. Thread safe.
 *
 * <p>Which partition is the last follows from the highest stored sequence number alone, and the owner is who holds the epoch at the head
 * of the last one. A partition that is full is never changed again, since its head cannot be equal any more to what any writer
 * compares it with. So whoever takes the fence and whoever wrote before always meet in the same partition, be it one that neither has
 * opened yet: there the first to change the head wins, and the other finds out. ADR 13 has the argument in full.
 */
final class FencedLog {
    /** How often a change is asked for again; with the first time, shorter than the circuit breaker's patience. */
    private static final int MAX_RETRIES = 2;

    /** How writes are kept apart. */
    enum FencingMode {
        /** Each write is refused if another journal holds the fence. */
        EVERY_WRITE,
        /** Only recovery and every new partition look at the fence; what a stale writer adds shows at the next recovery. */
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
    /** Changed by one operation at a time. */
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
     * @param eventsPerPartition after how many sequence numbers a new partition begins
     * @param generationSpan see {@link Erasure#GENERATION_SPAN}
     * @param onUnknownOutcome called when the outcome of a write is unknown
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

    /** The last partition as this journal knows it. */
    Tail tail() {
        return tail;
    }

    /**
     * Takes the fence from whoever holds it.
     *
     * @param fromSequenceNr the first event that is wanted, which tells where to look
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

    /** Stores events that follow each other, all or none. */
    CompletableFuture<Boolean> write(List<SerializedEvent> events) {
        return write(events, epoch -> completedFuture(true));
    }

    /** The same after {@code beforeWrite} has completed, which receives the epoch of the write. No other operation comes in between. */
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
     * Deletes events up to a sequence number: first in the head, which hides them from readers, then their rows. A number above the
     * highest one ends the current life of the id, and the next life continues from there.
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
     * Erases the previous life again before it ends this one, because that erasure may have been interrupted. So a life ends only when
     * all earlier ones have no rows left, and no erasure has to look further back.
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

    /** The number of the partition with an event, or where it would be. */
    CompletableFuture<Long> findPartitionNumber(long sequenceNr) {
        return sequenceNr <= eventsPerPartition
                ? completedFuture(0L)
                : findPartition(sequenceNr).thenApply(Tail::partitionNr);
    }

    /** Up to which sequence number events are deleted, as the last partition says; looks from the one with an event on. */
    CompletableFuture<Long> readDeletedTo(long sequenceNr) {
        return findLastPartition(sequenceNr).thenApply(found -> found.head().deletedTo());
    }

    /** The last partition as it is stored, without its fence; looks from the one with an event on. */
    CompletableFuture<Tail> findLastPartition(long sequenceNr) {
        return findPartition(sequenceNr)
                .thenCompose(this::skipErasedGenerations)
                .thenCompose(this::walkToLastPartition);
    }

    /**
     * Makes one attempt to take the fence from exactly the owner that {@code observed} shows, so that a write which that owner has announced
     * can no longer succeed. Changes nothing if the head has changed since it was seen.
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
     * Returns a partition from which to walk to the last one. Only partitions whose events are all deleted are skipped, so a new owner
     * still settles every full partition that it replays.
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
     * The partition with an event, or where it would be. Partitions begin with the first write after the number at which the one before is
     * full, and a write stays whole, so it may be an earlier one than the sequence number says.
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

    /** Ends when this journal has changed the head of the last partition; each round lost was won by another writer. */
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

    /** Looks for events that were added without changing the head. The type may have been unfenced when they were written. */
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

    /** Makes a change that takes the fence. If that is unclear it fails: whoever recovers the id again takes a higher epoch. */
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

    /** Changes the last partition. One that is left behind first says how far it goes, as its events may be erased. */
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

    /** Opening a partition compares only the new head, so it would not notice that the full one has lost its last events. */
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

    /** A change of the last partition, which it opens if the one before is full. */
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
     * Makes a change under the fence that this journal holds. If the store does not say what became of it, the same change is asked for
     * again: it compares the head, so it cannot be made twice, and its refusal shows whether it was made before.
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
        // Nobody else writes under this epoch, so an equal head is the work of this very change.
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
            // An earlier change, of which this journal never heard, has come through.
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
     * Handles a head that went backwards. The head is set to the highest acknowledged number again, without the events, so that the
     * lost numbers are not reused and the next recovery finds the hole on any node.
     */
    private CompletableFuture<Boolean> recordHoleAndFail(HeadUpdate rejectedUpdate, Head storedHead, long storedTo) {
        LostWritesException loss = LostWritesException.ofHole(persistenceId, storedTo + 1, tail.highestSequenceNr());
        boolean unused = reportLoss.test(loss); // Accepted or not, the writer's state contains the lost events.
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

    /** Whether the events are there although the fence is not ours any more: it was taken after they had been stored. */
    private CompletableFuture<Boolean> areEventsStored(HeadUpdate update) {
        List<SerializedEvent> events = update.events();
        return events.isEmpty()
                ? completedFuture(false)
                : partitions.containsEvent(
                        update.partition(),
                        events.get(events.size() - 1).sequenceNr(),
                        update.after().epoch());
    }

    /** Goes on with the partition that a full one leads to, as an id that has counted on leaves out many. */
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
     * What stands at the head of a partition of events, in its static columns. It is only ever replaced as a whole and by comparison,
     * together with the events that a write adds.
     *
     * @param epoch the fence: who took a higher one since has refused all others; 0 if nobody recovered the id yet
     * @param highestSequenceNr the highest sequence number stored in this partition or before it
     * @param openedAt {@code highestSequenceNr} when the partition was opened: it holds only events above
     * @param deletedTo events up to this number are deleted, whether their rows are gone or not
     */
    record Head(long epoch, long highestSequenceNr, long openedAt, long deletedTo) {
        /** A partition that nobody has opened: its columns are null. */
        static final Head NONE = new Head(0, 0, 0, 0);

        /** The same under a higher epoch, which refuses whoever holds this one. */
        Head withNextEpoch() {
            return new Head(epoch + 1, highestSequenceNr, openedAt, deletedTo);
        }

        /** The same with events up to a number. */
        Head withHighestSequenceNr(long sequenceNr) {
            return new Head(epoch, sequenceNr, openedAt, deletedTo);
        }

        /** The same without the events up to a number. */
        Head withDeletedTo(long upToSequenceNr) {
            return new Head(epoch, highestSequenceNr, openedAt, Math.max(deletedTo, upToSequenceNr));
        }

        /** What the partition after this one begins with. */
        Head nextPartitionHead() {
            return new Head(epoch, highestSequenceNr, highestSequenceNr, deletedTo);
        }
    }

    /**
     * The last partition of a persistence id, as whoever holds the fence knows it.
     *
     * @param partitionNr which partition it is
     * @param head what stands at its head
     * @param highestSequenceNr the highest sequence number stored; above that of the head where events are added without changing it
     */
    record Tail(long partitionNr, Head head, long highestSequenceNr) {
        /** Of an id that was never written. */
        static final Tail NEW = new Tail(0, Head.NONE, 0);

        static Tail of(long partitionNr, Head head) {
            return new Tail(partitionNr, head, head.highestSequenceNr());
        }

        /** The head with all that is known to be stored. */
        Head upToDateHead() {
            return head.withHighestSequenceNr(highestSequenceNr);
        }

        Tail withHighestSequenceNr(long sequenceNr) {
            return new Tail(partitionNr, head, sequenceNr);
        }
    }
}
