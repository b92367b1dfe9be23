package dev.muster.persistence.store;

import dev.muster.membership.store.StateFence;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.RevisionConflictException;
import java.util.concurrent.CompletableFuture;

/**
 * The durable states in a store. Deleting a state keeps its fence and its revision, so that revisions continue and a
 * stale writer cannot restore the state.
 */
public interface States {
    /** A newly acquired fence, and the state at that moment; absent if there is none or it was deleted. */
    record FencedState(StateFence fence, SerializedValue state) {}

    /** Acquires the fence of a persistence id, which locks out every earlier writer, and reads its state. */
    CompletableFuture<FencedState> acquireFence(String persistenceId);

    /**
     * Replaces the state, or deletes it if {@code state} is absent. Fails with {@link FencedException} unless the fence
     * is still held, and with {@link RevisionConflictException} unless {@code revision} is the stored one plus one.
     */
    CompletableFuture<?> write(String persistenceId, StateFence held, long revision, SerializedValue state);

    /** Returns the stored revision without acquiring the fence, or 0 if there is none. */
    CompletableFuture<Long> readRevision(String persistenceId);
}
