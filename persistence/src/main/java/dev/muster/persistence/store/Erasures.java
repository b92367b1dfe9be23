package dev.muster.persistence.store;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The erasures that a store has begun and not finished.
 *
 * <p>An erasure begins with {@link EntityJournal#deleteTo} of a generation's end that lies above the highest sequence
 * number. From that commit on, the generation can be neither recovered nor written, and the store either has removed its
 * entries and snapshots or lists the erasure here. Finishing needs no fence, so any node may do it, also several at once
 * and while the next generation is running. Thread safe, and never blocks.
 */
public interface Erasures {
    /** An erasure whose data may still be in the store. */
    record Unfinished(String persistenceId, long endSequenceNr, Instant startedAt) {}

    /**
     * The result of one step of a sweep.
     *
     * @param cleaned the number of entities whose leftovers the step has removed
     * @param next the position from which the sweep continues; empty after its last step
     */
    record SweepStep(int cleaned, Optional<String> next) {}

    /** Returns up to {@code limit} unfinished erasures. It is cheap if there are none. */
    CompletableFuture<List<Unfinished>> listUnfinished(int limit);

    /** Removes what is left of an erased generation, and then takes the erasure off the list. */
    CompletableFuture<?> finish(Unfinished erasure);

    /**
     * Examines a bounded number of rows for entries and snapshots that an erasure by an earlier release has left behind
     * without listing them, and removes those.
     *
     * @param after empty for the first step, then {@link SweepStep#next}
     */
    CompletableFuture<SweepStep> sweep(Optional<String> after);
}
