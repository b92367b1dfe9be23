package dev.muster.entities.storage;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.entities.journal.JournalSession;
import dev.muster.entities.storage.StoredPatch.FollowUp;
import dev.muster.entities.storage.StoredState.Checkpoint;
import dev.muster.membership.store.JournalEntry;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores a durable state as a checkpoint in the durable state store and a series of patches in the journal, so that a
 * small change to a large state is a small write. ADR 22 has the format and the reasons.
 *
 * <pre>
 * start    acquire the journal fence, WRITE A CHECKPOINT
 * append   APPEND A PATCH; if one is due: write a checkpoint, delete the patches that it includes
 * end      APPEND THE LAST PATCH, write the final checkpoint, erase the log, write a plain record
 * </pre>
 *
 * <p>The steps in capitals commit. The record and the journal have separate fences, and two owners can hold one each.
 * That is safe because only one of the two commits at any time: between the first checkpoint and the last patch, the
 * record only ever receives states that the journal has committed. The record refers to the log until the log is
 * erased, so recovery can finish an interrupted sequence, and a plain record proves that no patch is left.
 *
 * <p>An instance serves one log from its start or recovery to its end, one operation at a time. It cannot be used after
 * a failure. Not thread safe: each step runs as part of the entity's activation.
 */
final class PatchLog {
    private final String logId;
    private final JournalSession journal;
    private final Function<StoredState, CompletableFuture<?>> recordWriter;
    private final Executor activation;
    private @Nullable PatchedState state;

    PatchLog(
            String logId,
            JournalSession journal,
            Function<StoredState, CompletableFuture<?>> recordWriter,
            Executor activation) {
        this.logId = logId;
        this.journal = journal;
        this.recordWriter = recordWriter;
        this.activation = activation;
    }

    /** Stores the first checkpoint. Sequence numbers continue after those of the entity's earlier, erased logs. */
    CompletableFuture<?> start(StoredState first) {
        return then(acquireFence(), () -> journal.replay(1, entry -> {}))
                .thenComposeAsync(
                        highestSequenceNr -> {
                            state = PatchedState.startingWith(first, highestSequenceNr);
                            return recordWriter.apply(first.with(state().toCheckpoint()));
                        },
                        activation);
    }

    /** Returns the committed state, after finishing the steps that the previous owner left undone. */
    CompletableFuture<StoredState> recover(Checkpoint checkpoint) {
        PatchedState recovered = new PatchedState(checkpoint);
        state = recovered;
        if (checkpoint.isFinal()) {
            StoredState last = recovered.decode();
            return then(acquireFence(), () -> skipReplay(checkpoint))
                    .thenComposeAsync(fenced -> eraseAndWritePlainRecord(last), activation)
                    .thenApply(done -> last);
        }
        Queue<JournalEntry> entries = new ConcurrentLinkedQueue<>();
        return then(acquireFence(), () -> journal.replay(checkpoint.sequenceNr() + 1, entries::add))
                .thenComposeAsync(
                        highestSequenceNr -> {
                            recovered.replay(entries, highestSequenceNr);
                            StoredState current = recovered.decode();
                            return followUp(current).thenApply(done -> current);
                        },
                        activation);
    }

    CompletableFuture<?> append(StoredState next, FollowUp requested) {
        StoredPatch patch = state().patchTo(next, requested);
        CompletableFuture<?> commit = journal.append(state().sequenceNr(), List.of(patch));
        return patch.followUp() == FollowUp.NONE ? commit : then(commit, () -> followUp(next));
    }

    /** Ends the log without changing the state. */
    CompletableFuture<?> end() {
        return append(state().decode(), FollowUp.END);
    }

    boolean hasEnded() {
        return state != null && state.followUp() == FollowUp.END;
    }

    void close() {
        journal.close();
    }

    private CompletableFuture<?> followUp(StoredState current) {
        long sequenceNr = state().sequenceNr();
        return switch (state().followUp()) {
            case NONE -> completedFuture(true);
            case CHECKPOINT ->
                then(
                        recordWriter.apply(current.with(state().toCheckpoint())),
                        () -> journal.deleteTo(EntityGenerations.adjustDeletionLimit(sequenceNr)));
            case END ->
                then(recordWriter.apply(current.with(state().toCheckpoint())), () -> eraseAndWritePlainRecord(current));
        };
    }

    /** The next log starts after the erased range, so a former owner that repeats this erasure cannot harm it. */
    private CompletableFuture<?> eraseAndWritePlainRecord(StoredState last) {
        return then(journal.deleteTo(EntityGenerations.generationEnd(state().sequenceNr())), () -> {
            journal.close();
            return recordWriter.apply(last);
        });
    }

    /** A session must load snapshots and then replay to hold the fence. A patch log has no snapshots. */
    private CompletableFuture<?> acquireFence() {
        return journal.loadSnapshots(logId, logId);
    }

    private CompletableFuture<Long> skipReplay(Checkpoint checkpoint) {
        return journal.replay(checkpoint.sequenceNr() + 1, entry -> {});
    }

    private <T> CompletableFuture<T> then(CompletableFuture<?> first, Supplier<CompletableFuture<T>> next) {
        return first.thenComposeAsync(done -> next.get(), activation);
    }

    private PatchedState state() {
        return Objects.requireNonNull(state, "the patch log has not been started or recovered");
    }
}
