package dev.muster.persistence.store;

import dev.muster.persistence.FencedException;
import dev.muster.persistence.RevisionConflictException;
import java.util.concurrent.CompletableFuture;

/**
 * The durable states in a store. Deleting a state keeps its fence and its revision, so that revisions continue and a
 * stale writer cannot restore the state.
 */
public interface States {
    /**
     * What a writer holds after it has read a state.
     *
     * @param epoch the number of times that the fence has been acquired
     * @param owner a random number that tells apart two holders of the same epoch, which a failover to an outdated
     *     replica can produce; 0 on stores that cannot fail over in this way
     * @param revision the highest revision that the store has returned or acknowledged to this writer. If the store
     *     later has a lower one, it has lost writes
     */
    record Fence(long epoch, long owner, long revision) {
        /** The fence of a writer that has not read the state. It is valid until someone else reads it. */
        public static final Fence NONE = new Fence(0, 0, 0);

        /** Returns the fence after the store has acknowledged a revision. */
        public Fence withConfirmedRevision(long confirmed) {
            return new Fence(epoch, owner, Math.max(revision, confirmed));
        }
    }

    /** A newly acquired fence, and the state at that moment; absent if there is none or it was deleted. */
    record FencedState(Fence fence, SerializedValue state) {}

    /** Acquires the fence of a persistence id, which locks out every earlier writer, and reads its state. */
    CompletableFuture<FencedState> acquireFence(String persistenceId);

    /**
     * Replaces the state, or deletes it if {@code state} is absent. Fails with {@link FencedException} unless the fence
     * is still held, and with {@link RevisionConflictException} unless {@code revision} is the stored one plus one.
     */
    CompletableFuture<?> write(String persistenceId, Fence held, long revision, SerializedValue state);

    /** Returns the stored revision without acquiring the fence, or 0 if there is none. */
    CompletableFuture<Long> readRevision(String persistenceId);
}
